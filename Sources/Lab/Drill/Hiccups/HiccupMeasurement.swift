// Measures how a short interruption of the master affects old and new connections, under Baton's and keepalived's defaults.

import Base
import Settings
import Testbed

/// Measures the rows of `failover-drill measure hiccups`, each in a fresh lab.
package struct HiccupMeasurement: Sendable {
  /// The fault that hits the master.
  package enum Row: String, CaseIterable, Sendable {
    case stall, pause, blip
    /// A pause that is shorter than `heartbeat.timeout`.
    case timeout
    case powerOff = "power-off"
  }

  package let agent: Baton
  /// Another build of Baton, to compare the outage after a power failure with.
  package var baseline: Baton?
  /// keepalived at its defaults, where it is installed.
  package var keepalived: Keepalived?
  package var interval: Duration = ClusterSettings.defaultInterval
  package var rows: [Row] = Row.allCases
  /// How long a stall, a pause and a blip last.
  package var lengths: [Duration] = [.milliseconds(300), .seconds(1), .milliseconds(2_500)]
  /// How many power failures each build goes through.
  package var runs: Int = 5

  private static let timeout: Duration = .seconds(3)
  private static let pauseWithinTimeout: Duration = .milliseconds(2_400)

  /// The effect of one hiccup on the clients of one VIP.
  private struct Outcome {
    let family: String
    let ends: [Load.End]
    let measurement: Measurement
  }

  package init(agent: Baton) {
    self.agent = agent
  }

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    // Other programs on this machine must not add hiccups of their own.
    Precedence.take(Precedence.hosts)
    defer { Precedence.take(0) }
    var findings: [Finding] = []
    for row in rows {
      switch row {
      case .stall: findings += try compare(.stall, workspace, narrate)
      case .pause: findings += try compare(.pause, workspace, narrate)
      case .blip: findings += try compare(.blip, workspace, narrate)
      case .timeout: findings += try outlast(workspace, narrate)
      case .powerOff:
        let failure = PowerFailure(agent: agent, baseline: baseline, interval: interval, runs: runs)
        findings += try failure.run(workspace: workspace, narrate: narrate)
      }
    }
    return findings
  }

  private func compare(
    _ hiccup: Hiccup,
    _ workspace: Workspace,
    _ narrate: (String) -> Void
  ) throws(DrillError) -> [Finding] {
    let detection: Duration = Timing(interval: interval).detectionTime()
    // After a blip both hosts are master until they hear each other, as after a partition.
    let twoHosts: Duration = hiccup == .blip ? Scenario.partition.budget(interval: interval).twoHosts : .zero
    let budget = Budget(worst: detection + .milliseconds(20), twoHosts: twoHosts)
    var findings: [Finding] = []
    for length in lengths {
      let title: String = "\(hiccup.rawValue) \(length.readable)"
      let plan = ClusterPlan(interval: interval)
      findings += try measure(hiccup, for: length, agent, plan, workspace, narrate).map { outcome in
        Self.finding(title, outcome, budget)
      }
      guard let keepalived else { continue }
      let slow = ClusterPlan(interval: Keepalived.defaultInterval)
      findings += try measure(hiccup, for: length, keepalived, slow, workspace, narrate).map { outcome in
        Self.finding("\(title), \(keepalived.name)", outcome, nil)
      }
    }
    return findings
  }

  private func outlast(_ workspace: Workspace, _ narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var plan = ClusterPlan(interval: interval)
    plan.timeout = Self.timeout
    let title: String = "pause \(Self.pauseWithinTimeout.readable), timeout: \(Self.timeout.readable)"
    let budget = Budget(takeovers: 0, standstill: Self.timeout - Self.pauseWithinTimeout - interval)
    return try measure(.pause, for: Self.pauseWithinTimeout, agent, plan, workspace, narrate).map { outcome in
      Self.finding(title, outcome, budget)
    }
  }

  private func measure(
    _ hiccup: Hiccup,
    for length: Duration,
    _ agent: any FailoverAgent,
    _ plan: ClusterPlan,
    _ workspace: Workspace,
    _ narrate: (String) -> Void
  ) throws(DrillError) -> [Outcome] {
    narrate("hiccups: a \(hiccup.rawValue) of \(length.readable) under \(agent.name)")
    let (cluster, connections) = try Hiccup.loadedCluster(agent: agent, plan: plan, workspace: workspace)
    defer { cluster.tearDown() }
    defer { connections.end() }
    cluster.awaitReplication(of: connections)
    let changes: Int = agent.stateChanges(on: cluster.beta)
    let processors = try ProcessorWatch(before: Precedence.hosts)
    defer { _ = try? processors.stop() }
    var probers: [Prober] = []
    defer { for prober in probers { _ = try? prober.stop() } }
    for address in Hiccup.addresses {
      var asking = Prober.Plan()
      asking.address = address
      probers.append(try Prober(in: cluster.lab.clientNamespace, plan: asking))
    }
    cluster.expect("new connections to be served") { probers.allSatisfy(\.isAnswered) }

    let begin: Instant = MonotonicClock.now
    try cluster.inject(hiccup.fault(on: cluster.alpha), for: length)
    cluster.awaitReturn()
    cluster.expect("new connections to be served again") { probers.allSatisfy(\.isAnswered) }
    MonotonicClock.sleep(for: interval * 3)
    let logs: [ClientLog] = try probers.map { (prober: Prober) throws(DrillError) in try prober.stop() }
    let (answers, machine): (AnswerLog, Lateness) = (try cluster.finish().answers, try processors.stop())
    // A successor that wrongly thinks the move final resets the clients only now.
    MonotonicClock.sleep(until: begin + GroupSettings.defaultRideThrough + interval * 5)
    let ends: [Load.End] = connections.finish()
    if !cluster.problems.isEmpty || ends.finished < connections.count {
      narrate((cluster.problems + cluster.logTails(lines: 25)).joined(separator: "\n"))
    }
    let newChanges: Int = agent.stateChanges(on: cluster.beta) - changes
    let watched: AnswerLog = answers.within(begin - answers.period..<MonotonicClock.now)
    return zip(Hiccup.addresses, logs).map { address, log in
      var measurement = Measurement(client: log, answers: watched, partition: nil, machine: machine)
      (measurement.problems, measurement.stateChanges) = (cluster.problems, newChanges)
      measurement.arrival = log.firstAnswer(of: cluster.beta.number, after: begin).map { $0 - begin }
      // The ARP observer would count the return of a paused master as another takeover.
      measurement.takeovers = measurement.arrival == nil ? 0 : 1
      return Outcome(
        family: address == Lab.virtualAddress ? "IPv4" : "IPv6",
        ends: ends.filter { $0.address == address },
        measurement: measurement
      )
    }
  }

  /// - Parameter budget: Nil for a row that is there for comparison.
  private static func finding(_ title: String, _ outcome: Outcome, _ budget: Budget?) -> Finding {
    let all: Int = Load.perAddress
    let verdict: Verdict? = budget?.verdict(on: [outcome.measurement])
    let passed: Bool? =
      switch verdict {
      case nil: nil
      case .pass: outcome.ends.finished == all
      case .missed: false
      case .notJudged: outcome.ends.finished == all ? nil : false
      }
    var figures: [String: Double] = ["outage": outcome.measurement.outage.milliseconds]
    figures["arrival"] = outcome.measurement.arrival?.milliseconds
    for kind in Load.Kind.checked {
      figures[kind.rawValue] = Double(outcome.ends.filter { $0.kind == kind }.finished)
    }
    let move: String = outcome.measurement.arrival == nil ? "no move" : "beta stood in"
    let facts: String = "\(outcome.ends.summary(of: all)); outage \(outcome.measurement.outage.readable), \(move)"
    return Finding(
      subject: "\(title), \(outcome.family)",
      measured: ([facts] + (verdict?.reasons ?? [])).joined(separator: "; "),
      budget: budget.map { "all finish, \($0.summary)" } ?? "",
      passed: passed,
      figures: figures
    )
  }
}
