// How soon many waiting clients learn that their address has moved.

import Base
import Election
import Settings
import Testbed

package struct ConnectionMeasurement: Sendable {
  package let agent: Baton
  /// Another build of Baton, to compare the processor time with.
  package var baseline: Baton?
  /// keepalived, where it is installed.
  package var keepalived: Keepalived?
  package var interval: Duration = ClusterSettings.defaultInterval
  /// The numbers of connections by which growth is judged.
  package var sizes: [Int] = [10_000, 100_000]
  /// How long each processor time is measured.
  package var window: Duration = .seconds(10)

  /// Baton promises to reset this many clients within `bound`.
  private static let promised: Int = 1_000
  private static let bound: Duration = .milliseconds(250)

  /// How the address comes to move.
  enum Move: String {
    case handover, stop
    case powerOff = "power-off"
    case filteredPowerOff = "power-off, clients drop invalid packets"
  }

  struct Outcome {
    let tally: ConnectionTally
    let outage: Duration
    let lostLeases: Int
    /// From the last new connection until the backup knew all, where that was awaited.
    var replication: Duration?
  }

  package init(agent: Baton) {
    self.agent = agent
  }

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    guard Tool.find("python3") != nil else { throw DrillError("find", "python3", "not installed") }
    var findings: [Finding] = []
    for move in [Move.handover, .stop, .powerOff, .filteredPowerOff] {
      let outcome: Outcome = try measure(move, of: Self.promised, with: agent, workspace, narrate)
      findings.append(Self.finding(move, outcome, within: Self.bound))
      if let keepalived, [.stop, .powerOff].contains(move) {
        let other: Outcome = try measure(move, of: Self.promised, with: keepalived, workspace, narrate)
        findings.append(Self.comparison(move, other, of: keepalived.name))
      }
    }
    for move in [Move.handover, .powerOff] {
      var smaller: ConnectionTally?
      for size in sizes.sorted() {
        let outcome: Outcome = try measure(move, of: size, with: agent, workspace, narrate)
        findings.append(Self.finding(move, outcome, within: smaller.map { Self.linearBound(for: size, after: $0) }))
        smaller = outcome.tally
      }
    }
    let cost = ConnectionCost(agent: agent, baseline: baseline, interval: interval, window: window)
    return findings + (try cost.run(workspace: workspace, narrate: narrate))
  }

  /// Allows 1.5 times linear growth, since only a single run of each size is compared.
  static func linearBound(for size: Int, after smaller: ConnectionTally) -> Duration {
    max(smaller.slowestReset ?? .zero, bound).scaled(by: 1.5 * Double(size) / Double(smaller.count))
  }

  /// One move in a fresh lab. Resets are timed from the request for a planned move, and else from the takeover.
  func measure(
    _ move: Move,
    of count: Int,
    with agent: any FailoverAgent,
    _ workspace: Workspace,
    _ narrate: (String) -> Void
  ) throws(DrillError) -> Outcome {
    narrate("connections: \(count) clients of \(agent.name) wait; \(move.rawValue)")
    var plan = ClusterPlan(interval: interval)
    plan.preempt = false
    // Ride-through would delay the resets that are timed here.
    plan.rideThrough = .zero
    plan.probes = false
    let cluster = try Cluster(agent: agent, plan: plan, workspace: workspace)
    defer { cluster.tearDown() }
    if move == .filteredPowerOff { try Self.dropInvalidPackets(in: cluster.lab.clientNamespace) }
    try cluster.settle()
    let crowd = try Load(.idle(count: count), in: cluster)
    let opened: Instant = MonotonicClock.now
    let resets: Bool = agent.resetsConnections
    let isPlanned: Bool = [.handover, .stop].contains(move)
    try cluster.startClient()
    // Baton promises no replication time for more connections, so it is measured. A small planned move relies on the final list.
    let replication: Duration? = count > Self.promised ? awaitList(of: count, on: cluster.beta) - opened : nil
    if resets, !isPlanned { MonotonicClock.sleep(until: opened + ConnectionTally.replicatedAge) }

    let begin: Instant = MonotonicClock.now
    switch move {
    case .handover: try agent.handOver(from: cluster.alpha, to: cluster.beta)
    case .stop: try cluster.inject(.stop(cluster.alpha))
    case .powerOff, .filteredPowerOff: try cluster.inject(.powerOff(cluster.alpha))
    }
    cluster.expect([cluster.beta])
    cluster.expectAnswers()
    let timeout: Duration = resets ? .seconds(3) + .microseconds(200) * count : .seconds(1)
    _ = MonotonicClock.wait(atMost: timeout, every: .milliseconds(50)) { crowd.haveAllEnded }
    // If sending the resets made a host lose its lease, that shows only a little later.
    MonotonicClock.sleep(for: interval * 2)
    let client: ClientLog = try cluster.finish().client
    guard let takeover = client.firstAnswer(of: cluster.beta.number, after: begin) else {
      throw cluster.failedMove
    }
    return Outcome(
      tally: crowd.tally(since: isPlanned ? begin : takeover),
      outage: client.longestOutage,
      lostLeases: cluster.lostLeases,
      replication: replication
    )
  }

  /// - Returns: When a host's copy of the list had so many connections, or the wait for that was given up.
  private func awaitList(of count: Int, on host: Host) -> Instant {
    _ = MonotonicClock.wait(atMost: .seconds(30), every: .milliseconds(100)) {
      agent.listedConnections(on: host) >= count
    }
    return MonotonicClock.now
  }

  static func dropInvalidPackets(in namespace: String) throws(DrillError) {
    let rules: String = """
      table inet filter {
        chain input { type filter hook input priority 0; ct state invalid drop; }
        chain output { type filter hook output priority 0; ct state invalid drop; }
      }

      """
    try Tool.run(["ip", "netns", "exec", namespace, "nft", "-f", "-"], input: rules)
  }

  static func finding(_ move: Move, _ outcome: Outcome, within bound: Duration?) -> Finding {
    let tally: ConnectionTally = outcome.tally
    let isInTime: Bool = bound.map { (tally.slowestReset ?? .zero) <= $0 } ?? true
    return Finding(
      subject: "\(tally.count), \(move.rawValue)",
      measured: text(of: outcome) + ", \(outcome.lostLeases) leases lost",
      budget: "all" + (bound.map { " within \($0.readable)" } ?? "") + ", no lease lost",
      passed: tally.hung == 0 && isInTime && outcome.lostLeases == 0,
      figures: figures(of: outcome).merging(["lostLeases": Double(outcome.lostLeases)]) { first, _ in first }
    )
  }

  private static func comparison(_ move: Move, _ outcome: Outcome, of name: String) -> Finding {
    Finding(
      subject: "\(outcome.tally.count), \(move.rawValue), \(name)",
      measured: text(of: outcome),
      budget: "",
      passed: nil,
      figures: figures(of: outcome)
    )
  }

  private static func text(of outcome: Outcome) -> String {
    "reset \(outcome.tally.resetSummary), \(outcome.tally.hung) hung; outage \(outcome.outage.readable)"
      + (outcome.replication.map { ", replicated in \($0.readable)" } ?? "")
  }

  private static func figures(of outcome: Outcome) -> [String: Double] {
    let tally: ConnectionTally = outcome.tally
    var figures: [String: Double] = [
      "reset": Double(tally.resets.count), "hung": Double(tally.hung), "outage": outcome.outage.milliseconds,
    ]
    if let slowest = tally.slowestReset {
      figures["slowestReset"] = slowest.milliseconds
      figures["medianReset"] = tally.resets.median.milliseconds
    }
    figures["replication"] = outcome.replication?.milliseconds
    return figures
  }
}
