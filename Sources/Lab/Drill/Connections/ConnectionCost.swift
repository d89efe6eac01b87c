// Measures the CPU time that replicating the list of connections to the backup takes while nothing moves.

import Base
import Testbed

/// Compares the processor time of agents that replicate connections with that of agents that do not.
struct ConnectionCost {
  let agent: Baton
  /// The build to compare with; without one, the same build with `reset-connections: false`.
  let baseline: Baton?
  let interval: Duration
  /// How long each processor time is measured.
  let window: Duration

  private static let connections: Int = 10_000

  func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var plan = ClusterPlan(interval: interval)
    plan.probes = false
    let own = try Cluster(agent: agent, plan: plan, workspace: workspace)
    defer { own.tearDown() }
    plan.resetsConnections = baseline != nil
    let other = try Cluster(agent: baseline ?? agent, plan: plan, workspace: workspace, number: 1)
    defer { other.tearDown() }
    try own.settle()
    try other.settle()
    narrate("connections: processor time at rest, for \(window.readable)")
    // Agents announce for a few seconds after a takeover.
    MonotonicClock.sleep(for: .seconds(6))
    let idle: [[Double]] = ResourceUse.percentages(of: [own, other], during: window)
    // One after the other: all namespaces share the kernel's table of sockets, and a listing walks through all of it.
    var loaded: [[Double]] = []
    for cluster in [own, other] {
      narrate("connections: processor time with \(Self.connections), for \(window.readable)")
      let crowd = try Load(.idle(count: Self.connections), in: cluster)
      defer { crowd.end() }
      MonotonicClock.sleep(for: ConnectionTally.replicatedAge)
      loaded += ResourceUse.percentages(of: [cluster], during: window)
    }
    return [
      finding("at rest", idle[0], beside: idle[1], allowed: 0.2),
      finding("with \(Self.connections)", loaded[0], beside: loaded[1], allowed: 3),
    ]
  }

  private func finding(_ load: String, _ own: [Double], beside other: [Double], allowed: Double) -> Finding {
    func text(_ shares: [Double]) -> String {
      "master \(ResourceUse.hundredths(shares[0])) %, backup \(ResourceUse.hundredths(shares[1])) %"
    }
    return Finding(
      subject: "processor time \(load)",
      measured: "\(text(own)); \(baseline == nil ? "switched off" : "baseline"): \(text(other))",
      budget: "≤ \(allowed) % of a core more",
      passed: zip(own, other).allSatisfy { $0 - $1 <= allowed },
      figures: [
        "masterPercent": own[0], "backupPercent": own[1], "baselineMasterPercent": other[0],
        "baselineBackupPercent": other[1],
      ]
    )
  }
}
