// Counts the connections that survive a disturbance, and the hooks that it runs. Each row has a fresh lab, because one
// hiccup lengthens the timeout and would hide the next.

import Base
import Control
import Settings
import Testbed

/// One disturbance, which all setups and contenders go through side by side.
struct KeptConnections {
  typealias Entry = (setup: HiccupSetup, contender: LoadContender)

  let disturbance: Disturbance
  let length: Duration
  let interval: Duration

  /// The clients take turns, so that a dozen labs leave two cores mostly idle.
  private static let turns: Int = 4

  func run(_ entries: [Entry], workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    narrate("hiccups: \(disturbance.rawValue) for \(length.readable) in \(entries.count) labs")
    var findings: [Finding] = try measure(entries, workspace, narrate)
    // A lab that runs alone is less likely to stall while it starts.
    for number in findings.indices where findings[number].figures.isEmpty {
      findings[number] = try measure([entries[number]], workspace, narrate)[0]
    }
    return findings
  }

  private func measure(_ entries: [Entry], _ workspace: Workspace, _ narrate: (String) -> Void) throws(DrillError)
    -> [Finding]
  {
    var clusters: [Cluster<ClusterPlan>] = []
    defer { SideBySide.remove(clusters) }
    // All labs are built first, since that could stall a daemon.
    for entry in entries {
      let lab = try Lab(workspace: workspace, number: clusters.count)
      let plan: ClusterPlan = entry.setup.plan(interval: interval)
      let cluster = Cluster<ClusterPlan>(in: lab, plan: plan, agent: entry.contender.agent)
      clusters.append(cluster)
      cluster.watch = try ARPWatch(in: lab, period: LoadSituation.uplink.resolution)
      try cluster.startServices(on: cluster.hosts)
    }
    for cluster in clusters { try cluster.start(on: cluster.alpha) }
    for cluster in clusters {
      cluster.waitForFirst()
      try cluster.start(on: cluster.beta)
    }
    var runs: [any CountingRun] = []
    for (entry, cluster) in zip(entries, clusters) {
      try cluster.settle()
      let connections = try Load(.checked(to: [Lab.virtualAddress], turns: Self.turns), in: cluster)
      let visitors = try Load(.visitors(arrivingOver: length), in: cluster)
      runs.append(
        DisturbedRun(
          disturbance: disturbance,
          length: length,
          entry: entry,
          cluster: cluster,
          connections: connections,
          visitors: visitors
        )
      )
    }
    var findings: [Finding] = []
    try SideBySide.run(runs) { number, finding in
      narrate("\(finding.subject): \(finding.measured)")
      if finding.passed == false { narrate(clusters[number].logTails(lines: 25).joined(separator: "\n")) }
      findings.append(finding)
    }
    return findings
  }
}

/// One row, in a cluster that has settled and has its connections.
private struct DisturbedRun: CountingRun {
  let disturbance: Disturbance
  let length: Duration
  let entry: KeptConnections.Entry
  let cluster: Cluster<ClusterPlan>
  let connections: Load
  /// These use the probed port, which alone is drained by default.
  let visitors: Load

  /// The finding has no figures if a lengthened timeout may have hidden the fault.
  func run() throws(DrillError) -> Finding {
    cluster.awaitReplication(of: connections, visitors)
    let timeout: Duration? = hidingTimeout
    let earlierHooks: Int = cluster.hookRuns
    let earlierChanges: Int = cluster.agent.stateChanges(on: cluster.beta)
    try disturbance.strike(cluster, for: length, onset: visitors.arrive)
    // A node that wrongly thinks the move final resets the clients and runs its hook only now.
    MonotonicClock.sleep(for: GroupSettings.defaultRideThrough + .seconds(1))
    let ends: [Load.End] = connections.finish() + visitors.finish()
    let early: [Load.End] = ends.filter { $0.kind != .late }
    let late: [Load.End] = ends.filter { $0.kind == .late }
    let opened: Int = connections.count + visitors.count
    let hooks: Int = cluster.hookRuns - earlierHooks
    let changes: Int = cluster.agent.stateChanges(on: cluster.beta) - earlierChanges
    let isKept: Bool = ends.finished == opened + Load.visitors.late && hooks == 0 && cluster.problems.isEmpty

    let subject: String = "\(disturbance.rawValue) \(length.readable), \(entry.setup.rawValue), \(entry.contender.name)"
    let budget: String = entry.contender.isJudged ? "all finish, no hook" : ""
    if let timeout, isKept, changes == 0 {
      return .leftOut(subject, "the timeout had grown to \(timeout.readable) before the fault", budget: budget)
    }
    let onStandby: Int = visitors.served(by: cluster.beta)
    let facts: [String] = [
      "open before: \(early.summary(of: opened))",
      "opened during: \(late.summary(of: Load.visitors.late)), \(onStandby) on beta",
      "hooks run: \(hooks), state changes: \(changes)",
    ]
    let counts: [String: Int] = [
      "finished": early.finished, "finishedLate": late.finished, "servedByStandby": onStandby, "hooks": hooks,
      "stateChanges": changes,
    ]
    return Finding(
      subject: subject,
      measured: (facts + cluster.problems).joined(separator: "; "),
      budget: budget,
      passed: entry.contender.isJudged ? isKept : nil,
      figures: counts.mapValues { Double($0) }
    )
  }

  /// The master's timeout, if it has grown to more than half of the silence that the fault causes.
  private var hidingTimeout: Duration? {
    guard let baton = cluster.agent as? Baton,
      let report: TimeoutReport = (try? baton.client(of: cluster.alpha).status())?.timeout,
      report.milliseconds > report.shortestMilliseconds
    else { return nil }
    let timeout: Duration = .milliseconds(report.milliseconds)
    let silence: Duration = disturbance == .fullQueue ? LoadSituation.queueLatency : length
    return timeout * 2 > silence ? timeout : nil
  }
}
