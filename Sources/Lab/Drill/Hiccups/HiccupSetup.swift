// The configurations that `failover-drill measure hiccups` compares.

/// How a pair differs from a plain file with one `http` probe.
package enum HiccupSetup: String, CaseIterable, Sendable {
  case defaults
  case restartHook = "restart-hook"
  case noPreempt = "no-preempt"
  /// A hook that logs, with `run-hooks: when-final`. The hooks of the other setups run at once.
  case whenFinal = "when-final"
  case startHook = "start-hook"

  var hook: StateHook? {
    switch self {
    case .defaults, .noPreempt: nil
    case .restartHook: .restartsService
    case .whenFinal: .logs
    case .startHook: .startsService
    }
  }

  func plan(interval: Duration) -> ClusterPlan {
    var plan: ClusterPlan = .plain(interval: interval)
    plan.preempt = self != .noPreempt
    plan.hook = hook
    plan.hookWaits = self == .whenFinal
    // A standby whose service is stopped would never pass the probe.
    plan.probes = self != .startHook
    return plan
  }
}
