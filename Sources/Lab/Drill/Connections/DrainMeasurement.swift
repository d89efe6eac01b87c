// Measures how many planned moves affect clients, with a drain and without.

import Base
import Election
import Settings
import Testbed

/// Moves a VIP among three hosts under load, faster than its connections end.
package struct DrainMeasurement: Sendable {
  package let agent: Baton
  /// keepalived, where it is installed.
  package var keepalived: Keepalived?
  package var interval: Duration = ClusterSettings.defaultInterval
  /// How many handovers there are. keepalived has to be stopped and started for a move, so it makes a tenth as many.
  package var moves: Int = 100
  package var virtualMAC: Bool = false

  private static let drain: Duration = .seconds(30)
  /// Shorter than most connections of the load that stay open, so that drains overlap.
  private static let pause: Duration = .milliseconds(200)
  /// The successive masters: each host hands over to each other one, onwards and straight back.
  private static let tour: [Int] = [1, 2, 0, 2, 1, 0, 1, 0, 2, 0]

  package init(agent: Baton) {
    self.agent = agent
  }

  /// Measures with a drain, without one, and keepalived.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    guard Tool.find("python3") != nil else { throw DrillError("find", "python3", "not installed") }
    narrate("drain: \(moves) handovers with a drain")
    let drained: LoadOutcome = try handOver(draining: true, workspace)
    for failure in drained.failures { narrate("drain: \(failure)") }
    narrate("drain: \(moves) handovers without")
    var findings: [Finding] = [
      Self.finding("\(moves) handovers, drain: \(Self.drain.readable)", drained, isJudged: true),
      Self.finding("\(moves) handovers, no drain", try handOver(draining: false, workspace)),
    ]
    if let keepalived {
      let stops: Int = max(moves / 10, 1)
      narrate("drain: \(stops) stops of \(keepalived.name)")
      findings.append(Self.finding("\(stops) stops, \(keepalived.name)", try stop(keepalived, times: stops, workspace)))
    }
    return findings
  }

  private func handOver(draining: Bool, _ workspace: Workspace) throws(DrillError) -> LoadOutcome {
    try underLoad(agent, hosts: 3, drain: draining ? Self.drain : nil, workspace) { cluster throws(DrillError) in
      var master: Host = cluster.alpha
      for move in 0..<moves {
        let next: Instant = MonotonicClock.now + Self.pause
        let successor: Host = cluster.hosts[Self.tour[move % Self.tour.count]]
        try agent.handOver(from: master, to: successor)
        guard cluster.expect([successor]) else { return }
        master = successor
        MonotonicClock.sleep(until: next)
      }
    }
  }

  private func stop(_ other: Keepalived, times: Int, _ workspace: Workspace) throws(DrillError) -> LoadOutcome {
    try underLoad(other, hosts: 2, drain: nil, workspace) { cluster throws(DrillError) in
      for move in 0..<times {
        let master: Host = cluster.hosts[move % 2]
        try cluster.inject(.stop(master))
        guard cluster.expect([cluster.hosts[1 - master.number]]) else { return }
        cluster.expect("\(other.name) to end", every: .milliseconds(50)) { cluster.daemons[master]?.isRunning == false }
        try Files.write("", to: other.logPath(on: master))
        try cluster.start(on: master)
        cluster.expect("\(other.name) to be backup") { other.stateChanges(on: master) > 0 }
        MonotonicClock.sleep(for: Self.pause)
      }
    }
  }

  private func underLoad(
    _ agent: any FailoverAgent,
    hosts: Int,
    drain: Duration?,
    _ workspace: Workspace,
    _ moves: (Cluster<ClusterPlan>) throws(DrillError) -> Void
  ) throws(DrillError) -> LoadOutcome {
    var plan = ClusterPlan(interval: interval)
    (plan.preempt, plan.probes, plan.drain, plan.virtualMAC) = (false, false, drain, virtualMAC)
    plan.allowsQuorum = false
    // Other programs on this machine must not cost a host its lease.
    Precedence.take(Precedence.hosts)
    defer { Precedence.take(0) }
    let cluster = try Cluster(agent: agent, plan: plan, size: hosts, workspace: workspace)
    defer { cluster.tearDown() }
    try cluster.settle()
    let traffic = try Load(.mixed(), in: cluster)
    MonotonicClock.sleep(for: Self.pause)
    try moves(cluster)
    guard cluster.problems.isEmpty else {
      throw cluster.failedMove
    }
    return try traffic.outcome()
  }

  private static func finding(_ subject: String, _ outcome: LoadOutcome, isJudged: Bool = false) -> Finding {
    Finding(
      subject: subject,
      measured: outcome.summary,
      budget: isJudged ? "none broken or hung, no SYN lost" : "",
      passed: isJudged ? outcome.isFlawless : nil,
      figures: [
        "finished": Double(outcome.finished), "broken": Double(outcome.broken), "hung": Double(outcome.hung),
        "lostSYNs": Double(outcome.lostSYNs), "slowestNew": outcome.slowestHandshake.milliseconds,
      ]
    )
  }
}
