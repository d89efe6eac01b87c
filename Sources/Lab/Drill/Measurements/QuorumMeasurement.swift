// Measures the outage of two hosts with a witness or etcd, under faults that leave a plain pair with two masters or none.

import Base
import Election
import Glibc
import Settings
import Testbed

package struct QuorumMeasurement: Sendable {
  let agent: Baton
  /// The names of the cases to run; all if empty.
  package var events: [String] = []
  /// The etcd cluster that takes the place of the witness.
  package var etcd: EtcdPlan?
  package var interval = ClusterSettings.defaultInterval
  package var runs = 5
  /// An allowance for a busy machine; see `CaseRunner`.
  package var slack: Duration = .zero
  /// How long frames are lost, and etcd is away.
  package var duration: Duration = .seconds(20)
  /// Another product to compare with, on two hosts and in the cases that need no voter.
  package var yardstick: (any FailoverAgent)?

  package init(agent: Baton) { self.agent = agent }

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    let runner = CaseRunner(workspace: workspace, runs: runs, rest: interval * 4 + .milliseconds(500), slack: slack)
    let quorum: Contender = trio(with: etcd)
    var findings: [Finding] = []
    for row in try cases.filter(quorum.canRun).named(events) {
      let outcome: CaseRunner.Outcome = try runner.run(row, on: quorum, narrate: narrate)
      findings.append(outcome.finding)
      // With fewer runs, the medians would depend too much on when the fault fell between two heartbeats.
      if row.name == "power-off", etcd == nil, runs >= 5 {
        findings.append(comparison(of: outcome, with: try runner.run(row, on: pair(of: agent), narrate: narrate)))
      }
      if let other = yardstick.map(pair), other.canRun(row) {
        findings.append(try runner.run(row, on: other, narrate: narrate).finding)
      }
    }
    if etcd != nil, events.isEmpty {
      narrate("\(duration.readable) of rest, with etcd and with a witness")
      findings.append(try costAtRest(workspace))
    }
    return findings
  }

  // MARK: - Contenders

  private func trio(with etcd: EtcdPlan?) -> Contender {
    var plan = ClusterPlan(interval: interval)
    (plan.hasWitness, plan.etcd) = (true, etcd)
    var contender = Contender(agent: agent, plan: plan, features: [.voter])
    if let etcd { contender.features.formUnion(etcd.members > 1 ? [.etcd, .etcdElection] : [.etcd]) }
    return contender
  }

  private func pair(of agent: any FailoverAgent) -> Contender {
    Contender(agent: agent, plan: ClusterPlan(interval: interval), title: "\(agent.name), two hosts", isJudged: false)
  }

  // MARK: - Cases

  /// Whether the master drops the VIP while etcd is away.
  private var drops: Bool { etcd?.onLoss == "drop" }

  private var cases: [Case] {
    let detection: Duration = Timing(interval: interval).detectionTime()
    // With `drop`, the end of a host waits for that of its lease, and each move for a write.
    let unplanned: Duration = detection + .milliseconds(20) + (drops ? .milliseconds(2_500) : .zero)
    // The successor needs a vote, so a planned move may take 2 ms longer than in a pair.
    let planned: Duration = .milliseconds(6) + (drops ? .milliseconds(20) : .zero)
    let moves: [Case] = [
      Case("power-off", "the master's host loses power", ends: .onBeta, within: unplanned) {
        [.inject(.powerOff($0.alpha))]
      },
      Case("master-alone", "the master is cut off from the others", ends: .onBeta, within: unplanned) {
        [.inject(.cut($0.alpha, from: [$0.beta, $0.voter]))]
      },
      Case("handover", "the operator moves the address", ends: .onBeta, within: planned, needs: .voter) {
        [.handOver(from: $0.alpha, to: $0.beta)]
      },
      Case("stop", "the master's agent is stopped", ends: .onBeta, within: planned) { [.inject(.stop($0.alpha))] },
    ]
    if drops {
      let outage: Duration = duration + .seconds(1)
      let away = Case("etcd-away", "etcd hangs for a while", ends: .onAlpha, within: outage, needs: .etcd) {
        [.inject(.freeze($0.voter)), .expect([]), .wait(duration), .expect([]), .heal]
      }
      return moves + [away]
    }
    let pause: Duration = interval * 5
    // Without a majority no host answers. Then the witness begins.
    let twoDeaths: Duration = pause + detection * 3 + .seconds(1)
    let furtherMoves: [Case] = [
      Case("failed-probe", "the master's probe fails", ends: .onBeta, within: planned, needs: .voter) {
        [.inject(.failHealthCheck($0.alpha))]
      },
      Case("one-way", "nobody hears the master, and it hears all", ends: .onBeta, within: unplanned) {
        [.inject(.oneWay(from: $0.alpha, to: $0.beta)), .inject(.oneWay(from: $0.alpha, to: $0.voter))]
      },
      Case("two-die", "witness and master die, the witness returns", ends: .onBeta, within: twoDeaths, needs: .voter) {
        [
          .inject(.kill($0.voter)), .wait(pause), .inject(.powerOff($0.alpha)), .wait(pause), .expect([]),
          .start($0.voter),
        ]
      },
    ]
    return moves + furtherMoves + casesWithoutMove
  }

  private var casesWithoutMove: [Case] {
    let none: Duration = .milliseconds(3)
    return [
      Case("standby-alone", "the standby is cut off from the others", ends: .unmoved, within: none, needs: .voter) {
        [.inject(.cut($0.beta, from: [$0.alpha, $0.voter]))]
      },
      Case("between-both", "master and standby do not hear each other", ends: .unmoved, within: none, needs: .voter) {
        [.inject(.cut($0.alpha, from: [$0.beta]))]
      },
      Case("witness-dies", "the witness dies", ends: .unmoved, within: none, needs: .voter) {
        [.inject(.kill($0.voter))]
      },
      Case("witness-returns", "the witness dies and returns", ends: .unmoved, within: none, needs: .voter) {
        [.inject(.kill($0.voter)), .wait(interval * 5), .start($0.voter)]
      },
      Case("loss", "30 % of all frames are lost", ends: .unmoved, within: none, runsOnce: true) { _ in
        [.inject(.loss(percent: 30)), .wait(duration)]
      },
      Case("etcd-away", "etcd hangs for a while", ends: .unmoved, within: none, needs: .etcd) {
        [.inject(.freeze($0.voter)), .wait(duration), .expect([$0.alpha]), .heal]
      },
      Case("leader-dies", "the standby dies, then etcd's leader", ends: .unmoved, within: none, needs: .etcdElection) {
        [.inject(.powerOff($0.beta)), .wait(interval * 10), signalToLeader(SIGKILL)]
      },
      Case("leader-hangs", "the same, but the leader hangs", ends: .unmoved, within: none, needs: .etcdElection) {
        [.inject(.powerOff($0.beta)), .wait(interval * 10), signalToLeader(SIGSTOP)]
      },
      Case("slow-etcd", "the standby dies while etcd keeps stalling", ends: .unmoved, within: none, needs: .etcd) { _ in
        [.run(Self.loseStandbyWhileEtcdStalls)]
      },
    ]
  }

  private func signalToLeader(_ signal: Int32) -> Case.Step {
    .run { cluster throws(DrillError) in
      guard let etcd else { return }
      let family: [ProcessIdentity] = try cluster.daemon(on: cluster.voter).family
      try Etcd(plan: etcd, host: cluster.voter).leader(among: family).signal(signal)
      // By then etcd has elected another leader, and the lease that the old one knew would have expired.
      MonotonicClock.sleep(for: max(etcd.lease ?? .zero, .seconds(5)))
    }
  }

  private static func loseStandbyWhileEtcdStalls(_ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    let members: [ProcessIdentity] = try cluster.daemon(on: cluster.voter).family.filter { $0.name == "etcd" }
    guard !members.isEmpty else { throw DrillError("find", "etcd", "it does not run") }
    for step in 0..<100 {
      members.freeze()
      if step == 10 { try cluster.inject(.powerOff(cluster.beta)) }
      MonotonicClock.sleep(for: .milliseconds(30))
      members.thaw(parentsFirst: true)
      MonotonicClock.sleep(for: .milliseconds(20))
    }
  }

  // MARK: - Comparisons

  private func comparison(of quorum: CaseRunner.Outcome, with pair: CaseRunner.Outcome) -> Finding {
    // The medians of few runs differ by this much by chance, since the outage depends on the age of the last heartbeat.
    let allowance: Duration = interval / 4
    return Finding(
      subject: "the same in a pair",
      measured: "outage \(pair.medianOutage.readable)",
      budget: "a quorum takes at most \(allowance.readable) longer",
      passed: quorum.medianOutage <= pair.medianOutage + allowance,
      figures: ["medianMilliseconds": pair.medianOutage.milliseconds]
    )
  }

  /// Compares the idle CPU use of a master with etcd to that of a master with a witness.
  private func costAtRest(_ workspace: Workspace) throws(DrillError) -> Finding {
    var uses: [(share: Double, memory: Double)] = []
    for etcd in [etcd, nil] {
      let cluster: Cluster<ClusterPlan> = try trio(with: etcd).settledCluster(in: workspace)
      defer { cluster.tearDown() }
      // Announcements go on for some seconds.
      MonotonicClock.sleep(for: .seconds(8))
      uses.append(ResourceUse.measure(try cluster.daemon(on: cluster.alpha).family, for: duration))
    }
    let text = uses.map {
      "\(ResourceUse.hundredths($0.share)) % of a core, \(ResourceUse.hundredths($0.memory)) MiB resident"
    }
    return Finding(
      subject: "the master's host at rest",
      measured: "\(text[0]); with a witness: \(text[1])",
      budget: "at most 1 % of a core more",
      passed: uses[0].share <= uses[1].share + 1,
      figures: ["processorPercent": uses[0].share, "residentMiB": uses[0].memory]
    )
  }
}

extension Cluster {
  /// The host of the witness or of etcd. In a pair it is beta, so that a cut from both others still works.
  fileprivate var voter: Host { hosts[hosts.count - 1] }
}
