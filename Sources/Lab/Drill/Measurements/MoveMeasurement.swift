// How long a planned move leaves the VIP unserved. Two builds take turns, so that the machine's load meets both alike.

import Base
import Testbed

package struct MoveMeasurement: Sendable {
  private enum Move: String, CaseIterable {
    case handover
    /// To an agent that has just started, and runs the code of a promotion for the first time.
    case failback
  }

  /// This build, and the baseline if there is one.
  private let agents: [Baton]
  private let interval: Duration
  private let handovers: Int

  /// Lets the work that follows a move end before the next one.
  private static let pause: Duration = .milliseconds(40)
  private static let budget: Duration = .microseconds(500)

  package init(directory: String, baseline: String?, interval: Duration, handovers: Int) throws(DrillError) {
    var agents: [Baton] = [try Baton(directory: directory)]
    if let baseline { agents.append(try Baton(directory: baseline)) }
    (self.agents, self.interval, self.handovers) = (agents, interval, handovers)
  }

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError)
    -> [Finding]
  {
    if !Precedence.take(Precedence.hosts) { narrate("moves: without real-time priority, gaps may appear too short") }
    defer { Precedence.take(0) }
    var plan = ClusterPlan(interval: interval)
    plan.probes = false
    var (clusters, watches): ([Cluster<ClusterPlan>], [MoveWatch]) = ([], [])
    defer { for cluster in clusters { cluster.tearDown() } }
    for (lab, agent) in agents.enumerated() {
      let cluster = try Cluster(agent: agent, plan: plan, workspace: workspace, number: lab)
      clusters.append(cluster)
      try cluster.settle()
      // The ARP observer is stopped, because it would compete with the moves for the CPU.
      _ = try cluster.finish()
      watches.append(try MoveWatch(in: cluster.lab))
    }
    var findings: [Finding] = []
    for move in Move.allCases {
      let count: Int = move == .handover ? handovers : max(handovers / 10, 1)
      narrate("moves: \(count) \(move.rawValue)s with each build")
      var gaps: [[Duration]] = agents.map { _ in [] }
      for round in 0..<count {
        for lab in agents.indices.shuffled() { gaps[lab].append(try measure(move, round, clusters[lab], watches[lab])) }
      }
      if move == .handover, !count.isMultiple(of: 2) {
        // A group that was handed to beta would not fail back.
        for (cluster, watch) in zip(clusters, watches) { _ = try measure(move, count, cluster, watch) }
      }
      findings += zip(["baton", "baseline"], gaps).map { Self.finding("\(move.rawValue), \($0)", $1) }
      guard gaps.count == 2 else { continue }
      findings.append(Self.finding("\(move.rawValue), difference", zip(gaps[0], gaps[1]).map(-), budget: Self.budget))
    }
    return findings
  }

  private func measure(_ move: Move, _ round: Int, _ cluster: Cluster<ClusterPlan>, _ watch: MoveWatch)
    throws(DrillError) -> Duration
  {
    defer { MonotonicClock.sleep(for: Self.pause) }
    guard move == .handover else {
      try cluster.stop(cluster.alpha)
      return try watch.gap(from: cluster.beta, to: cluster.alpha) { () throws(DrillError) in
        try cluster.start(on: cluster.alpha)
      }
    }
    let (old, new): (Host, Host) = (cluster.hosts[round % 2], cluster.hosts[1 - round % 2])
    var request: Worker?
    let gap: Result<Duration, DrillError> = Result { () throws(DrillError) in
      try watch.gap(from: old, to: new) { () throws(DrillError) in
        request = try Worker { [agent = cluster.agent] () throws(DrillError) in try agent.handOver(from: old, to: new) }
      }
    }
    // A refusal explains why no move was seen.
    try request?.join()
    return try gap.get()
  }

  /// The median with its 95 % confidence interval: the values that rank √n below and above it.
  static func finding(_ subject: String, _ times: [Duration], budget: Duration? = nil) -> Finding {
    let (sorted, median): ([Duration], Duration) = (times.sorted(), times.median)
    let rank: Int = max(Int(Double(times.count) / 2 - Double(times.count).squareRoot()) - 1, 0)
    let (low, high): (Duration, Duration) = (sorted[rank], sorted[times.count - 1 - rank])
    return Finding(
      subject: subject,
      measured: "median \(median.nanoseconds / 1_000) µs (\(low.nanoseconds / 1_000) to \(high.nanoseconds / 1_000))",
      budget: budget.map { "at most \($0.readable)" } ?? "",
      passed: budget.map { median <= $0 },
      figures: ["median": median.milliseconds, "low": low.milliseconds, "high": high.milliseconds]
    )
  }
}
