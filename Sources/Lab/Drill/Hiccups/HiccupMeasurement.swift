// Measures how a short interruption affects old and new connections, under Baton and keepalived.

import Base
import Settings
import Testbed

/// Measures the rows of `failover-drill measure hiccups`, each in a fresh lab.
package struct HiccupMeasurement: Sendable {
  /// A part of the measurement.
  package enum Table: String, CaseIterable, Sendable {
    /// How long new connections are not served during a hiccup.
    case outages
    /// How many old and new connections survive a `Disturbance`, and how many hooks run.
    case connections
    /// The cost of a power failure.
    case power
    /// The cost of a crash of the service.
    case crash

    package var rows: [Row] {
      switch self {
      case .outages: [.stall, .pause, .blip, .timeout]
      case .connections: Row.allCases.filter { Disturbance(rawValue: $0.rawValue) != nil }
      case .power: [.powerOff]
      case .crash: [.crash]
      }
    }

    package var setups: [HiccupSetup] {
      switch self {
      case .outages, .crash: [.defaults]
      case .connections: [.defaults, .restartHook, .whenFinal, .noPreempt]
      case .power: [.defaults, .whenFinal, .startHook]
      }
    }
  }

  /// A fault. `Hiccup` and `Disturbance` describe the cases that have their names.
  package enum Row: String, CaseIterable, Sendable {
    case stall, pause, blip
    /// A pause that is shorter than `heartbeat.timeout`.
    case timeout
    case powerOff = "power-off"
    /// nginx is killed.
    case crash
    case masterEgress = "master-egress"
    case masterIngress = "master-ingress"
    case standbyEgress = "standby-egress"
    case standbyIngress = "standby-ingress"
    case fullQueue = "full-queue"
  }

  package let agent: Baton
  /// Another build of Baton, which gets the same files.
  package var baseline: Baton?
  /// keepalived at its defaults, where it is installed.
  package var keepalived: Keepalived?
  package var interval: Duration = ClusterSettings.defaultInterval
  package var rows: [Row] = Row.allCases
  package var tables: [Table] = Table.allCases
  package var setups: [HiccupSetup] = HiccupSetup.allCases
  /// How long the hiccups last; nil for the usual lengths.
  package var lengths: [Duration]?
  /// How many power failures and crashes each build goes through.
  package var runs: Int = 5

  private static let timedLengths: [Duration] = [.milliseconds(300), .seconds(1), .milliseconds(2_500)]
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
    defer { Precedence.take(0) }
    var findings: [Finding] = []
    for table in Table.allCases where tables.contains(table) {
      let chosen: [HiccupSetup] = table.setups.filter { setups.contains($0) }
      // Other programs must not add hiccups of their own, but labs side by side would stall each other at real-time priority.
      Precedence.take(table == .connections ? 0 : Precedence.hosts)
      for row in rows where table.rows.contains(row) && !chosen.isEmpty {
        if table == .connections, let disturbance = Disturbance(rawValue: row.rawValue) {
          findings += try count(disturbance, chosen, workspace, narrate)
        } else if let hiccup = Hiccup(rawValue: row.rawValue) {
          findings += try compare(hiccup, workspace, narrate)
        } else if row == .timeout {
          findings += try outlast(workspace, narrate)
        } else {
          for setup in chosen { findings += try fail(row, setup, workspace, narrate) }
        }
      }
    }
    return findings
  }

  /// This build, and then the others. keepalived is left out if it could not run the setup's hook on this machine.
  private func contenders(for setup: HiccupSetup, _ narrate: (String) -> Void) -> [LoadContender] {
    guard let keepalived else { return builds }
    guard setup.hook != nil, keepalived.obstacle(to: .serviceCrash) != nil else {
      return builds + [.keepalived(keepalived)]
    }
    narrate("left out: keepalived cannot run its notify script in a user namespace")
    return builds
  }

  private var builds: [LoadContender] { [.baton(agent)] + (baseline.map { [.baseline($0)] } ?? []) }

  private func count(
    _ disturbance: Disturbance,
    _ setups: [HiccupSetup],
    _ workspace: Workspace,
    _ narrate: (String) -> Void
  ) throws(DrillError) -> [Finding] {
    var entries: [KeptConnections.Entry] = []
    for setup in setups {
      // keepalived has no such key, so its row would repeat that of the other hook.
      for contender in setup == .whenFinal ? builds : contenders(for: setup, narrate) {
        entries.append((setup, contender))
      }
    }
    let usual: Duration = disturbance == .fullQueue ? .seconds(10) : .seconds(1)
    var findings: [Finding] = []
    for length in lengths ?? [usual] {
      let kept = KeptConnections(disturbance: disturbance, length: length, interval: interval)
      findings += try kept.run(entries, workspace: workspace, narrate: narrate)
    }
    return findings
  }

  private func fail(_ row: Row, _ setup: HiccupSetup, _ workspace: Workspace, _ narrate: (String) -> Void)
    throws(DrillError)
    -> [Finding]
  {
    let fault = LastingFault(isCrash: row == .crash, setup: setup, interval: interval, runs: runs)
    if row == .powerOff, setup != .startHook {
      return try fault.timePings(builds, workspace: workspace, narrate: narrate)
    }
    // keepalived has no check here, so it would not notice a crash.
    return try fault.timeService(
      row == .crash ? builds : contenders(for: setup, narrate),
      workspace: workspace,
      narrate: narrate
    )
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
    for length in lengths ?? Self.timedLengths {
      let title: String = "\(hiccup.rawValue) \(length.readable)"
      for contender in contenders(for: .defaults, narrate) {
        let plan: ClusterPlan = .plain(interval: contender.agent is Keepalived ? Keepalived.defaultInterval : interval)
        findings += try measure(hiccup, for: length, contender.agent, plan, workspace, narrate).map { outcome in
          contender.isJudged
            ? Self.finding(title, outcome, budget) : Self.finding("\(title), \(contender.name)", outcome, nil)
        }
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
