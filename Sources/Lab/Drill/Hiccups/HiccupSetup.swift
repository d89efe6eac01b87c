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

  func plan(interval: Duration) -> ClusterPlan {
    var plan = ClusterPlan(interval: interval)
    plan.preempt = self != .noPreempt
    plan.hook = hook
    plan.hookWaits = true
    // A standby whose service is stopped would never pass the probe.
    plan.probes = self != .startHook
    return plan
  }
}
