// The configurations that `failover-drill measure hiccups` compares.

/// How a pair differs from the defaults.
package enum HiccupSetup: String, CaseIterable, Sendable {
  case defaults
  case restartHook = "restart-hook"
  case noPreempt = "no-preempt"
  case logHook = "log-hook"
  case startHook = "start-hook"

  var hook: StateHook? {
    switch self {
    case .defaults, .noPreempt: nil
    case .restartHook: .restartsService
    case .logHook: .logs
    case .startHook: .startsService
    }
  }

  func plan(for contender: LoadContender, interval: Duration) -> ClusterPlan {
    var plan = ClusterPlan(interval: interval)
    plan.preempt = self != .noPreempt
    plan.hook = hook
    // Releases up to 0.4.0 lack the key.
    plan.hookWaits = contender.isJudged
    // A standby whose service is stopped would never pass the probe.
    plan.probes = self != .startHook
    return plan
  }
}
