// Measures the outage of two hosts with a witness or etcd, under faults that leave a plain pair with two masters or none.

import Base
import Election
import Glibc
import Settings
import Testbed

package struct QuorumMeasurement: Sendable {
  /// A fault among three hosts, of which alpha is master and the last one a witness.
  package enum Event: String, CaseIterable, Sendable {
    case powerOff = "the master's host loses power"
    case masterAlone = "the master is cut off from both"
    case standbyAlone = "the standby is cut off from both"
    case betweenBoth = "master and standby do not hear each other"
    case oneWay = "nobody hears the master, and it hears all"
    case witnessDies = "the witness dies"
    case witnessReturns = "the witness dies and returns"
    case twoDie = "the witness dies, then the master's host, and the witness returns"
    case loss = "30 % of all frames are lost"
    case handover = "the operator moves the address"
    case stop = "the master's agent is stopped"
    case failedProbe = "the master's probe fails"
    // The remaining events need etcd.
    case etcdAway = "etcd does not answer for a while"
    case leaderDies = "the standby's host loses power, then etcd's leader dies"
    case leaderHangs = "the standby's host loses power, then etcd's leader hangs"
    case slowEtcd = "the standby's host loses power, and etcd takes up to 30 ms for each step"

    /// The event's name on the command line, such as `power-off`.
    package var name: String { "\(self)".map { $0.isUppercase ? "-" + $0.lowercased() : "\($0)" }.joined() }

    /// The events that need no etcd.
    package static let ofWitness = allCases.filter { ![.etcdAway, .leaderDies, .leaderHangs, .slowEtcd].contains($0) }
  }

  let agent: Baton
  package var events = Event.ofWitness
  /// The etcd cluster that takes the place of the witness.
  package var etcd: EtcdPlan?
  /// Whether to measure as well what etcd costs while nothing happens.
  package var measuresRest = false
  package var interval = ClusterSettings.defaultInterval
  package var runs = 5
  /// An allowance for a busy machine. It widens the outage budget and no other.
  package var slack: Duration = .zero
  /// How long frames are lost, and etcd is away.
  package var duration: Duration = .seconds(20)
  /// Another product to compare with, on two hosts and for the events that need no witness.
  package var yardstick: (any FailoverAgent)?

  package init(agent: Baton) { self.agent = agent }

  /// Measures each event several times, each time in a fresh lab.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var findings: [Finding] = []
    for event in events {
      narrate("quorum: \(event.rawValue)")
      let measured = try measure(event, agent, hosts: 3, workspace)
      var other: [Measurement] = []
      if let yardstick, event.isOfPairs { other = try measure(event, yardstick, hosts: 2, workspace) }
      findings.append(finding(event, measured, beside: other))
      // With fewer runs, the medians would depend too much on when the fault fell between two heartbeats.
      if event == .powerOff, etcd == nil, runs >= 5 {
        findings.append(comparison(of: measured, withPair: try measure(event, agent, hosts: 2, workspace)))
      }
    }
    if measuresRest {
      narrate("quorum: \(duration.readable) of rest, with etcd and with a witness")
      findings.append(try costAtRest(workspace))
    }
    return findings
  }

  /// Compares the idle CPU use of a master with etcd to that of a master with a witness.
  private func costAtRest(_ workspace: Workspace) throws(DrillError) -> Finding {
    var uses: [(share: Double, memory: Double)] = []
    for etcd in [etcd, nil] {
      var plan = ClusterPlan(interval: interval)
      (plan.hasWitness, plan.etcd) = (true, etcd)
      let cluster = try Cluster(
        agent: agent,
        plan: plan,
        size: 3,
        workspace: workspace
      )
      defer { cluster.tearDown() }
      try cluster.settle()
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

  /// All runs, each at another moment between two heartbeats. Loss lasts, and hits all moments in one run.
  private func measure(
    _ event: Event,
    _ agent: any FailoverAgent,
    hosts: Int,
    _ workspace: Workspace
  ) throws(DrillError) -> [Measurement] {
    try (0..<(event == .loss ? 1 : runs)).map { run throws(DrillError) in
      try measure(event, agent, hosts: hosts, after: interval * run / runs, workspace)
    }
  }

  private func measure(
    _ event: Event,
    _ agent: any FailoverAgent,
    hosts: Int,
    after delay: Duration,
    _ workspace: Workspace
  ) throws(DrillError) -> Measurement {
    var plan = ClusterPlan(interval: interval)
    plan.hasWitness = hosts > 2
    plan.etcd = plan.hasWitness ? etcd : nil
    // Real-time priority keeps other programs on this machine from delaying the hosts.
    Precedence.take(Precedence.hosts)
    defer { Precedence.take(0) }
    let cluster = try Cluster(
      agent: agent,
      plan: plan,
      size: hosts,
      workspace: workspace
    )
    defer { cluster.tearDown() }
    try cluster.settle()
    // The first master starts with a lease from etcd, and returns it once both hosts have agreed for two seconds.
    if plan.etcd != nil { MonotonicClock.sleep(for: .seconds(4)) }
    MonotonicClock.sleep(for: delay)
    let changes = agent.stateChanges(on: cluster.alpha)
    var measurement = try cluster.measure(restingFor: interval * 4 + .milliseconds(500)) { () throws(DrillError) in
      try perform(event, cluster, agent)
    }
    if movesNothing(event) { measurement.stateChanges = abs(agent.stateChanges(on: cluster.alpha) - changes) }
    return measurement
  }

  private func perform(_ event: Event, _ cluster: Cluster<ClusterPlan>, _ agent: any FailoverAgent) throws(DrillError) {
    let (alpha, beta, witness) = (cluster.alpha, cluster.beta, cluster.hosts[cluster.hosts.count - 1])
    func cut(_ ways: [(Host, Host)]) throws(DrillError) {
      // A pair has no witness to be cut from.
      for (from, to) in ways where from != to { try cluster.inject(.oneWay(from: from, to: to)) }
    }
    switch event {
    case .powerOff: try cluster.inject(.powerOff(alpha))
    case .masterAlone: try cut([(alpha, beta), (beta, alpha), (alpha, witness), (witness, alpha)])
    case .standbyAlone: try cut([(beta, alpha), (alpha, beta), (beta, witness), (witness, beta)])
    case .betweenBoth: try cut([(alpha, beta), (beta, alpha)])
    case .oneWay: try cut([(alpha, beta), (alpha, witness)])
    case .witnessDies: try cluster.inject(.kill(witness))
    case .witnessReturns:
      try cluster.inject(.kill(witness))
      MonotonicClock.sleep(for: interval * 5)
      try cluster.start(on: witness)
    case .twoDie:
      try cluster.inject(.kill(witness))
      MonotonicClock.sleep(for: interval * 5)
      try cluster.inject(.powerOff(alpha))
      MonotonicClock.sleep(for: interval * 5)
      cluster.expect([])
      try cluster.start(on: witness)
    case .loss:
      try cluster.inject(.loss(percent: 30))
      MonotonicClock.sleep(for: duration)
    case .handover: try agent.handOver(from: alpha, to: beta)
    case .stop: try cluster.inject(.stop(alpha))
    case .failedProbe: try cluster.inject(.failHealthCheck(alpha))
    case .etcdAway: return try outlastEtcd(cluster)
    case .leaderDies, .leaderHangs, .slowEtcd:
      guard let etcd else { return }
      let family = try cluster.daemon(on: witness).family
      let leader = try Etcd(plan: etcd, host: witness).leader(among: family)
      if event == .slowEtcd { return try loseStandby(cluster, besides: family.filter { $0.name == "etcd" }) }
      try cluster.inject(.powerOff(beta))
      MonotonicClock.sleep(for: interval * 10)
      leader.signal(event == .leaderDies ? SIGKILL : SIGSTOP)
      // By then etcd has elected another leader, and the lease that the old one knew would have expired.
      MonotonicClock.sleep(for: max(etcd.lease ?? .zero, .seconds(5)))
    }
    guard agent is Baton else { return MonotonicClock.sleep(for: interval * 10) }
    if movesNothing(event) {
      MonotonicClock.sleep(for: interval * 5)
      cluster.expect([alpha])
    } else {
      cluster.expect([beta])
    }
  }

  /// Freezes etcd for a while. The master keeps the VIP or drops it until etcd is back, as configured.
  private func outlastEtcd(_ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    let members = try cluster.daemon(on: cluster.hosts[cluster.hosts.count - 1]).family.filter { $0.name == "etcd" }
    guard !members.isEmpty else { throw DrillError("find", "etcd", "it does not run") }
    let answering = dropsWithoutEtcd ? [] : [cluster.alpha]
    members.freeze()
    if dropsWithoutEtcd { cluster.expect(answering) }
    MonotonicClock.sleep(for: duration)
    cluster.expect(answering)
    members.thaw(parentsFirst: true)
    cluster.expect([cluster.alpha])
  }

  private var dropsWithoutEtcd: Bool { etcd?.onLoss == "drop" }

  /// Whether the master is to stay where it is.
  private func movesNothing(_ event: Event) -> Bool { event.movesNothing && !(event == .etcdAway && dropsWithoutEtcd) }

  /// The standby's host loses power while etcd is held up again and again.
  private func loseStandby(_ cluster: Cluster<ClusterPlan>, besides members: [ProcessIdentity]) throws(DrillError) {
    for step in 0..<100 {
      members.freeze()
      if step == 10 { try cluster.inject(.powerOff(cluster.beta)) }
      MonotonicClock.sleep(for: .milliseconds(30))
      members.thaw(parentsFirst: true)
      MonotonicClock.sleep(for: .milliseconds(20))
    }
    cluster.expect([cluster.alpha])
  }

  /// The longest median outage that is accepted.
  private func budget(_ event: Event) -> Duration {
    let usual = event.budget(Timing(interval: interval))
    guard dropsWithoutEtcd else { return usual }
    if event == .etcdAway { return duration + .seconds(1) }
    // Each move waits for a write, and the end of a host for that of its lease.
    return usual + (event.movesInOrder ? .milliseconds(20) : .milliseconds(2500))
  }

  private func comparison(of quorum: [Measurement], withPair pair: [Measurement]) -> Finding {
    let medians = [quorum, pair].map { $0.map(\.outage).sorted()[runs / 2] }
    // The medians of few runs differ by this much by chance, since the outage depends on the age of the last heartbeat.
    let allowance: Duration = interval / 4
    return Finding(
      subject: "the same in a pair",
      measured: "outage \(medians[1].readable)",
      budget: "a quorum takes at most \(allowance.readable) longer",
      passed: medians[0] <= medians[1] + allowance,
      figures: ["medianMilliseconds": medians[1].milliseconds]
    )
  }

  private func finding(_ event: Event, _ all: [Measurement], beside others: [Measurement]) -> Finding {
    let outages = all.map(\.outage).sorted()
    let (median, worst) = (outages[outages.count / 2], outages[outages.count - 1])
    let two = all.map(\.twoHosts).max() ?? .zero
    let changes = all.map(\.stateChanges).max() ?? 0
    let problems = all.flatMap(\.problems)
    let limit = budget(event) + slack
    let outage = others.map(\.outage).sorted()
    let beside =
      others.isEmpty
      ? ""
      : "; \(yardstick?.name ?? ""): outage \(outage[outage.count / 2].readable), "
        + "two hosts \((others.map(\.twoHosts).max() ?? .zero).readable)"
    return Finding(
      subject: event.rawValue,
      measured: "outage \(median.readable), worst \(worst.readable); two hosts \(two.readable)"
        + (changes > 0 ? "; \(changes) takeovers" : "") + (problems.first.map { "; \($0)" } ?? "")
        + beside,
      budget: "median \(limit.readable), never two hosts",
      passed: median <= limit && two == .zero && changes == 0 && problems.isEmpty,
      figures: [
        "medianMilliseconds": median.milliseconds, "worstMilliseconds": worst.milliseconds,
        "twoHostsMilliseconds": two.milliseconds, "stateChanges": Double(changes), "problems": Double(problems.count),
      ]
    )
  }
}

extension QuorumMeasurement.Event {
  fileprivate var movesNothing: Bool {
    switch self {
    case .standbyAlone, .betweenBoth, .witnessDies, .witnessReturns, .loss, .etcdAway, .leaderDies, .leaderHangs,
      .slowEtcd:
      true
    case .powerOff, .masterAlone, .oneWay, .twoDie, .handover, .stop, .failedProbe: false
    }
  }

  /// Whether two hosts without a witness can go through it, whatever runs there.
  fileprivate var isOfPairs: Bool {
    switch self {
    case .powerOff, .masterAlone, .oneWay, .loss, .stop: true
    case .standbyAlone, .betweenBoth, .witnessDies, .witnessReturns, .twoDie, .handover, .failedProbe, .etcdAway,
      .leaderDies, .leaderHangs, .slowEtcd:
      false
    }
  }

  fileprivate var movesInOrder: Bool { [.handover, .stop, .failedProbe].contains(self) }

  fileprivate func budget(_ timing: Timing) -> Duration {
    switch self {
    case .powerOff, .masterAlone, .oneWay: timing.detectionTime() + .milliseconds(20)
    // Without a majority no host answers. Then the witness begins.
    case .twoDie: timing.interval * 5 + timing.detectionTime() * 3 + .seconds(1)
    // The successor needs a vote, so a planned move may take 2 ms longer than in a pair.
    case .handover, .stop, .failedProbe: .milliseconds(6)
    case .standbyAlone, .betweenBoth, .witnessDies, .witnessReturns, .loss, .etcdAway, .leaderDies, .leaderHangs,
      .slowEtcd:
      .milliseconds(3)
    }
  }
}
