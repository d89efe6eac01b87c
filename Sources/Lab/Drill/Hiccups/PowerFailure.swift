// Measures the cost of ride-through when the master does not return: old connections are reset later, and new ones lose nothing.

import Base
import Settings
import Testbed

/// Cuts the master's power several times. The contenders take turns, since the speed of the machine varies.
struct PowerFailure {
  let setup: HiccupSetup
  let agent: Baton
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

  private var title: String { setup == .defaults ? "power-off" : "power-off, \(setup.rawValue)" }

  /// Measures the outage of pings, and when the waiting clients are reset.
  func run(beside baseline: Baton?, workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var own: [Outcome] = []
    var other: [Outcome] = []
    for run in 1...runs {
      narrate("hiccups: \(title), \(run) of \(runs)")
      own.append(try measure(.baton(agent), workspace))
      if let baseline { other.append(try measure(.baseline(baseline), workspace)) }
    }
    let allowed: Duration? = other.isEmpty ? nil : other.map(\.pingOutage).median + Self.noise
    var findings: [Finding] = [
      Self.outage(own.map(\.pingOutage), "\(title), ping", allowed: allowed),
      Self.resets(of: own, title, allowed: GroupSettings.defaultRideThrough + Self.bound),
    ]
    if let baseline {
      let subject: String = "\(title), \(baseline.name) \(try baseline.version())"
      findings.append(Self.outage(other.map(\.pingOutage), "\(subject), ping", allowed: nil))
      findings.append(Self.resets(of: other, subject, allowed: nil))
    }
    return findings
  }

  /// Measures how long new connections are not served, which includes the wait for a hook that starts the service.
  func timeService(beside keepalived: Keepalived?, workspace: Workspace, narrate: (String) -> Void) throws(DrillError)
    -> [Finding]
  {
    var contenders: [LoadContender] = [.baton(agent)]
    if let keepalived { contenders.append(.keepalived(keepalived)) }
    var outages: [[Duration]] = contenders.map { _ in [] }
    for run in 1...runs {
      narrate("hiccups: \(title), \(run) of \(runs)")
      for turn in contenders.indices { outages[turn].append(try serviceOutage(contenders[turn], workspace)) }
    }
    return zip(contenders, outages).map { Self.outage($1, "\(title), \($0.name), new connections", allowed: nil) }
  }

  private func serviceOutage(_ contender: LoadContender, _ workspace: Workspace) throws(DrillError) -> Duration {
    let plan: ClusterPlan = setup.plan(interval: interval)
    let cluster = try Cluster(agent: contender.agent, plan: plan, workspace: workspace).settled()
    defer { cluster.tearDown() }
    try cluster.startClient()
    // The fault comes at a random point between two advertisements.
    MonotonicClock.sleep(for: Keepalived.defaultInterval.scaled(by: Double.random(in: 0..<1)))
    try cluster.inject(.powerOff(cluster.alpha))
    try cluster.require("beta's service to answer") { cluster.prober?.latestHost == cluster.beta.number }
    return try cluster.finish().client.longestOutage
  }

  private func measure(_ contender: LoadContender, _ workspace: Workspace) throws(DrillError) -> Outcome {
    let (cluster, connections) = try Hiccup.loadedCluster(
      agent: contender.agent,
      plan: setup.plan(interval: interval),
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

  private static func outage(_ outages: [Duration], _ subject: String, allowed: Duration?) -> Finding {
    let worst: Duration = outages.max() ?? .zero
    return Finding(
      subject: subject,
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
