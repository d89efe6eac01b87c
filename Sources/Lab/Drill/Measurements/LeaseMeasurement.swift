// The lease's overhead: on a long-lived connection, on throughput through the gate, and on the host's resources.

import Base
import Election
import Glibc
import Settings
import Testbed

/// Measures what the lease costs while nothing goes wrong.
package struct LeaseMeasurement: Sendable {
  package let agent: any FailoverAgent
  /// The time between two heartbeats, and so between two renewals, at most.
  package var interval = ClusterSettings.defaultInterval
  /// How many renewals the connection must live through.
  package var renewals = 1_000
  /// How often throughput is measured with the gate and as often without it.
  package var rounds = 60
  /// How long each of these measurements lasts, in whole seconds.
  package var round: Duration = .seconds(1)
  /// The clusters are rebuilt after this many rounds, so that memory layout and ports do not bias the result.
  private static let roundsPerLab = 20
  /// How long the use of resources is measured.
  package var duration: Duration = .seconds(60)
  /// The server to use where nginx is not installed; see `Service`.
  package var fallbackService: [String]?

  package init(agent: any FailoverAgent) {
    self.agent = agent
  }

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var findings = [try connection(workspace, narrate), try throughput(workspace, narrate)]
    var drill = DrillSuite(agents: [agent])
    drill.interval = interval
    drill.duration = duration
    drill.fallbackService = fallbackService
    for use in try ResourceUse.measure(drill, groupsAtMost: 1, workspace: workspace, narrate: narrate) {
      findings.append(
        Finding(
          subject: "\(use.role), \(use.processes) process\(use.processes == 1 ? "" : "es")",
          measured: use.measured,
          budget: use.budget,
          passed: use.isWithinBudget,
          figures: use.figures
        )
      )
    }
    return findings
  }

  // MARK: - The parts

  private func settledCluster(gate: Bool, _ workspace: Workspace) throws(DrillError) -> Cluster<ClusterPlan> {
    var plan = ClusterPlan(interval: interval)
    plan.gate = gate
    return try Cluster(
      agent: agent,
      plan: plan,
      workspace: workspace,
      number: gate ? 0 : 1,
      fallbackService: fallbackService
    ).settled()
  }

  private func connection(_ workspace: Workspace, _ narrate: (String) -> Void) throws(DrillError) -> Finding {
    // Heartbeats are at most one interval apart, so this span contains at least that many renewals.
    let span = interval * renewals
    narrate("lease: one connection with a request every millisecond, for \(span.readable)")
    let cluster = try settledCluster(gate: true, workspace)
    defer { cluster.tearDown() }
    let service: Service = try cluster.service(on: cluster.alpha)
    let before = service.retransmissions
    let connection = try Self.ask(for: span, from: cluster.lab.clientNamespace)
    let server = service.retransmissions - before
    return Finding(
      subject: "connection, \(renewals) renewals",
      measured: "\(connection.answers) answers, \(connection.end ?? "no reset"); retransmissions: "
        + "client \(connection.retransmissions), server \(server)",
      budget: "no reset, no retransmission",
      passed: connection.end == nil && connection.answers > 0 && connection.retransmissions + server == 0,
      figures: ["answers": Double(connection.answers), "retransmissions": Double(connection.retransmissions + server)]
    )
  }

  /// The fate of a connection that carried a request every millisecond.
  private struct Conversation: Sendable {
    var answers: Int = 0
    var retransmissions: Int = 0
    /// Why the connection ended early; nil if it did not.
    var end: String?
  }

  private static func ask(for span: Duration, from namespace: String) throws(DrillError) -> Conversation {
    try Worker.result(in: namespace, realtimePriority: 20) { () throws(DrillError) in
      let connection = try Connection(to: Lab.virtualAddress, mode: .blocking(.seconds(5)))
      var result = Conversation()
      var next: Instant = MonotonicClock.now
      let deadline: Instant = next + span
      while result.end == nil, next < deadline {
        MonotonicClock.sleep(until: next)
        next = MonotonicClock.now + .milliseconds(1)
        switch connection.sendRequest() ? connection.receive() : -1 {
        case 0: result.end = "closed by the server"
        case ..<0: result.end = errno == EAGAIN ? "no answer for 5 s" : String(cString: strerror(errno))
        default: result.answers += 1
        }
      }
      result.retransmissions = connection.retransmissions
      return result
    }
  }

  private func throughput(_ workspace: Workspace, _ narrate: (String) -> Void) throws(DrillError) -> Finding {
    let (subject, budget) = ("throughput with the gate", "≥ 97 % of without it")
    guard Tool.find("wrk") != nil else {
      return Finding(subject: subject, measured: "wrk is not installed", budget: budget, passed: nil)
    }
    var rates: [(with: Double, without: Double)] = []
    while rates.count < rounds {
      let with = try settledCluster(gate: true, workspace)
      defer { with.tearDown() }
      let without = try settledCluster(gate: false, workspace)
      defer { without.tearDown() }
      for number in 0..<min(Self.roundsPerLab, rounds - rates.count) {
        // The two clusters alternate in going first, so that other load on the machine affects both alike.
        let isFirst = number.isMultiple(of: 2)
        let first = try (isFirst ? with : without).lab.requestRate(for: round)
        let second = try (isFirst ? without : with).lab.requestRate(for: round)
        let (on, off) = isFirst ? (first, second) : (second, first)
        narrate("lease: \(Int(on)) requests a second with the gate, \(Int(off)) without")
        rates.append((on, off))
      }
    }
    // Each ratio compares two consecutive rounds, since the speed of the machine varies.
    // The quartiles tell how far the median can be trusted.
    let shares = rates.map { $0.with / $0.without }.sorted()
    let percents = [1, 2, 3].map { Self.tenths(shares[min(shares.count * $0 / 4, shares.count - 1)] * 100) }
    return Finding(
      subject: subject,
      measured: "\(percents[1]) % (quartiles \(percents[0]) and \(percents[2]) %); at best "
        + "\(Int(rates.map(\.with).max() ?? 0)) requests a second",
      budget: budget,
      passed: shares[shares.count / 2] >= 0.97,
      figures: ["throughputPercent": percents[1]]
    )
  }

  private static func tenths(_ value: Double) -> Double { (value * 10).rounded() / 10 }
}
