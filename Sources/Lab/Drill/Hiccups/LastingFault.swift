// Measures the cost of a fault that does not pass: a power failure of the master, or a crash of its service.

import Base
import Settings
import Testbed

/// Brings a fault about several times. The contenders take turns, since the speed of the machine varies.
struct LastingFault {
  /// Whether only the service dies. Otherwise the host loses power.
  let isCrash: Bool
  let setup: HiccupSetup
  let interval: Duration
  let runs: Int

  /// How long after the ride-through the last client may be told.
  private static let bound: Duration = .milliseconds(250)

  private struct Outcome {
    let pingOutage: Duration
    /// From the last answered ping until the last waiting client was reset; nil if one was not.
    let told: Duration?
  }

  private var title: String { (isCrash ? "crash" : "power-off") + (setup == .defaults ? "" : ", \(setup.rawValue)") }

  /// The medians of two identical builds may differ by this much.
  private var noise: Duration { .milliseconds(isCrash ? 3 : 10) }

  /// Measures the outage of pings after a power failure, and when the waiting clients are reset.
  func timePings(_ contenders: [LoadContender], workspace: Workspace, narrate: (String) -> Void) throws(DrillError)
    -> [Finding]
  {
    var outcomes: [[Outcome]] = contenders.map { _ in [] }
    for run in 1...runs {
      narrate("hiccups: \(title), \(run) of \(runs)")
      for turn in contenders.indices { outcomes[turn].append(try measure(contenders[turn], workspace)) }
    }
    let allowed: Duration = GroupSettings.defaultRideThrough + Self.bound
    let resets: [Finding] = zip(contenders, outcomes).map { contender, own in
      Self.resets(of: own, "\(title), \(contender.name)", allowed: contender.isJudged ? allowed : nil)
    }
    return compare(outcomes.map { $0.map(\.pingOutage) }, of: contenders, "ping") + resets
  }

  /// Measures how long new connections are not served, which includes the wait for a hook that starts the service.
  func timeService(_ contenders: [LoadContender], workspace: Workspace, narrate: (String) -> Void) throws(DrillError)
    -> [Finding]
  {
    var outages: [[Duration]] = contenders.map { _ in [] }
    for run in 1...runs {
      narrate("hiccups: \(title), \(run) of \(runs)")
      for turn in contenders.indices { outages[turn].append(try serviceOutage(contenders[turn], workspace)) }
    }
    return compare(outages, of: contenders, "new connections")
  }

  /// The judged build may be no slower than the baseline, unless a hook that runs at once makes it wait.
  private func compare(_ outages: [[Duration]], of contenders: [LoadContender], _ client: String) -> [Finding] {
    let baseline: Int? = contenders.firstIndex { if case .baseline = $0 { true } else { false } }
    let allowed: Duration? = setup == .startHook ? nil : baseline.map { outages[$0].median + noise }
    return zip(contenders, outages).map { contender, own in
      outage(own, "\(title), \(contender.name), \(client)", allowed: contender.isJudged ? allowed : nil)
    }
  }

  private func serviceOutage(_ contender: LoadContender, _ workspace: Workspace) throws(DrillError) -> Duration {
    let plan: ClusterPlan = setup.plan(interval: interval)
    let cluster = try Cluster(agent: contender.agent, plan: plan, workspace: workspace).settled()
    defer { cluster.tearDown() }
    try cluster.startClient()
    // The fault comes at a random point between two advertisements, or two attempts of the probe.
    MonotonicClock.sleep(for: Keepalived.defaultInterval.scaled(by: Double.random(in: 0..<1)))
    try cluster.inject(isCrash ? .crash(.web, on: cluster.alpha) : .powerOff(cluster.alpha))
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

  private func outage(_ outages: [Duration], _ subject: String, allowed: Duration?) -> Finding {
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
