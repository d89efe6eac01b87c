// The settings that the sweep tries. Each changes the defaults in one way, so any two can be combined.

/// One departure from a pair of nodes with a default `http` probe.
package enum Setting: String, Hashable, Sendable, CaseIterable {
  case defaults
  case threeNodes = "three-nodes"
  case witness, etcd
  case noPreempt = "no-preempt"
  case preemptDelay = "preempt-delay"
  case drain
  case slowHooks = "slow-hooks"
  case hooksWithRideThrough = "hooks-with-ride-through"
  /// A file that sets `heartbeat.interval` keeps the short timeout, although its hook runs at once.
  case hastyHook = "hasty-hook"
  case quickRestartHook = "quick-restart-hook"
  case slowRestartHook = "slow-restart-hook"
  /// The service listens only five seconds after the hook has restarted it.
  case lateListener = "late-listener"
  case secondPath = "second-path"
  case twoProbes = "two-probes"
  case failWhenFull = "fail-when-full"
  case tcpProbe = "tcp-probe"
  case debounce, weight, drop, role, bgp
  case handoverOnly = "handover-only"
  case timeout
  /// Every state hook restarts the service, but only when a move is final.
  case finalHooks = "final-hooks"

  /// The cluster with some settings, before any agent has started.
  static func scenario(with settings: [Setting]) -> Scenario {
    var scenario = Scenario()
    (scenario.plan.hasProbes, scenario.plan.defaultProbe, scenario.plan.pingsVIP) = (true, .http, true)
    for setting in settings { setting.change(&scenario.plan) }
    if !settings.contains(.hastyHook), !settings.contains(.timeout) { scenario.plan.adoptDefaultTimeout() }
    guard let hooks = settings.compactMap(\.hooks).last else { return scenario }
    scenario.commands = (0..<scenario.plan.nodes).map { .hooks($0, hooks) }
    return scenario
  }

  private func change(_ plan: inout Plan) {
    switch self {
    case .defaults: break
    case .threeNodes: plan.nodes += 1
    case .witness: (plan.nodes, plan.hasQuorum, plan.hasWitness) = (plan.nodes + 1, true, true)
    case .etcd: (plan.hasQuorum, plan.arbiterLoss) = (true, .keep)
    case .noPreempt: plan.preempt = false
    case .preemptDelay: plan.preemptDelay = .seconds(15)
    case .drain: plan.drain = .seconds(10)
    case .slowHooks: plan.hasHooks = true
    case .hooksWithRideThrough: (plan.hasHooks, plan.rideThrough) = (true, .seconds(3))
    case .hastyHook, .quickRestartHook, .slowRestartHook, .lateListener: plan.hasMasterHook = true
    case .finalHooks:
      plan.hasMasterHook = true
      plan.hasFinalHooks = true
    case .secondPath: plan.paths = 2
    case .twoProbes: plan.hasSecondProbe = true
    case .failWhenFull: plan.failsWhenFull = true
    case .tcpProbe: plan.defaultProbe = .tcp
    case .debounce: plan.debounce = .seconds(1)
    case .weight: plan.hasWeight = true
    case .drop: plan.whenAllFail = .drop
    case .role: (plan.followsPrimary, plan.preempt, plan.whenAllFail) = (true, false, .drop)
    case .bgp: plan.isRouted = true
    case .handoverOnly: plan.manual = [1]
    case .timeout: (plan.interval, plan.beats) = (.seconds(1), 10)
    }
  }

  /// Hooks that begin only with the fault, since the cluster might otherwise never reach its situation.
  var laterHooks: Command.Hooks? { self == .lateListener ? .launching(.seconds(5)) : nil }

  private var hooks: Command.Hooks? {
    switch self {
    case .slowHooks: .quick(Plan.hookTimeout * 9 / 10)
    case .hastyHook, .quickRestartHook, .finalHooks: .restarting(.milliseconds(300))
    case .slowRestartHook: .restarting(.seconds(10))
    default: nil
    }
  }
}
