// Measures the cost of ride-through when the master does not return: old connections are reset later, and new ones lose nothing.

import Base
import Settings
import Testbed

/// Cuts the master's power several times, in turns with another build.
struct PowerFailure {
  let agent: Baton
  let baseline: Baton?
  let interval: Duration
  let runs: Int

  /// How long after the ride-through the last client may be told.
  private static let bound: Duration = .milliseconds(250)
  /// The medians of two identical builds may differ by this much.
  private static let noise: Duration = .milliseconds(10)

  private struct Outcome {
    let pingOutage: Duration
    /// From the last answered ping until the last waiting client was reset; nil if one was not.
    let told: Duration?
  }

  func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var (own, other): ([Outcome], [Outcome]) = ([], [])
    for run in 1...runs {
      narrate("hiccups: power failure \(run) of \(runs)")
      own.append(try measure(agent, workspace))
      if let baseline { other.append(try measure(baseline, workspace)) }
    }
    let allowed: Duration? = other.isEmpty ? nil : other.map(\.pingOutage).median + Self.noise
    var findings: [Finding] = [
      Self.outage(of: own, "power-off", allowed: allowed),
      Self.resets(of: own, "power-off", allowed: GroupSettings.defaultRideThrough + Self.bound),
    ]
    if let baseline {
      let title: String = "power-off, \(baseline.name) \(try baseline.version())"
      findings += [Self.outage(of: other, title, allowed: nil), Self.resets(of: other, title, allowed: nil)]
    }
    return findings
  }

  private func measure(_ agent: Baton, _ workspace: Workspace) throws(DrillError) -> Outcome {
    let (cluster, connections) = try Hiccup.loadedCluster(
      agent: agent,
      plan: ClusterPlan(interval: interval),
      workspace: workspace
    )
    defer { cluster.tearDown() }
    defer { connections.end() }
    cluster.awaitReplication(of: connections)
    let pinger = try Pinger(in: cluster.lab.clientNamespace)
    defer { _ = try? pinger.stop() }
    // Just after a heartbeat: the worst moment, and the same one for both builds.
    try HeartbeatTap.waitForHeartbeat(of: cluster.alpha, in: cluster.lab, atMost: interval * 2)
    try cluster.inject(.powerOff(cluster.alpha))
    cluster.expect([cluster.beta])
    MonotonicClock.sleep(for: .milliseconds(100))
    guard let outage = try pinger.stop(), cluster.problems.isEmpty else {
      throw cluster.failedMove
    }
    let waiting: Int = Load.perKind * Hiccup.addresses.count
    var resets: [Instant] = []
    let areAllTold: Bool = MonotonicClock.wait(atMost: GroupSettings.defaultRideThrough * 2, every: .milliseconds(50)) {
      resets = connections.ends.filter { $0.kind == .waiting }.map(\.time)
      return resets.count == waiting
    }
    return Outcome(
      pingOutage: outage.upperBound - outage.lowerBound,
      told: areAllTold ? resets.max().map { $0 - outage.lowerBound } : nil
    )
  }

  private static func outage(of outcomes: [Outcome], _ title: String, allowed: Duration?) -> Finding {
    let outages: [Duration] = outcomes.map(\.pingOutage)
    let worst: Duration = outages.max() ?? .zero
    return Finding(
      subject: "\(title), ping",
      measured: "outage \(outages.median.readable) in the median of \(outages.count), worst \(worst.readable)",
      budget: allowed.map { "median ≤ \($0.readable), the baseline's + \(noise.readable)" } ?? "",
      passed: allowed.map { outages.median <= $0 },
      figures: ["outage": outages.median.milliseconds, "worstOutage": worst.milliseconds]
    )
  }

  private static func resets(of outcomes: [Outcome], _ title: String, allowed: Duration?) -> Finding {
    let hung: Int = outcomes.count { $0.told == nil }
    let slowest: Duration = outcomes.compactMap(\.told).max() ?? .zero
    let milliseconds: (Duration) -> String = { "\(Int($0.milliseconds.rounded())) ms" }
    return Finding(
      subject: "\(title), waiting clients",
      measured: hung > 0
        ? "some hung in \(hung) of \(outcomes.count) runs" : "all reset within \(milliseconds(slowest))",
      budget: allowed.map { "all within \(milliseconds($0)) of the failure" } ?? "",
      passed: allowed.map { hung == 0 && slowest <= $0 },
      figures: ["slowestReset": slowest.milliseconds, "runsWithHung": Double(hung)]
    )
  }
}
