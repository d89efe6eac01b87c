// One run of one scenario: a fresh lab, some quiet, then the fault at some moment between two heartbeats, then
// watching until the dust has settled.

import Base
import Glibc
import Settings
import Testbed

/// One run of a scenario.
package struct ScenarioRun {
  package let scenario: Scenario
  package let agent: any FailoverAgent
  /// The time between two heartbeats.
  package let interval: Duration
  /// When the fault happens, as a share of the time between two heartbeats, 0 up to 1.
  package var phase = Double.random(in: 0..<1)
  /// How long loss, attack and stress last.
  package var duration: Duration = .seconds(60)
  /// What is probed, where that is not the clients' service: it has a server of its own then, which crashes in its place.
  package var probed: ProbeKind?
  /// Whether the address has a MAC address that moves along.
  package var virtualMAC = false
  /// Whether only the route of the group leads to the clients.
  package var hasRoute = false
  /// The server to use where nginx is not installed; see `Service`.
  package var fallbackService: [String]?
  /// Is told what happens while it happens.
  package var narrate: (String) -> Void = { _ in }

  package init(scenario: Scenario, agent: any FailoverAgent, interval: Duration) {
    self.scenario = scenario
    self.agent = agent
    self.interval = interval
  }

  /// Runs it.
  ///
  /// - Throws: When the lab could not be built or the agents did not start: there is nothing to judge then.
  package func run(workspace: Workspace) throws(DrillError) -> Measurement {
    var plan = ClusterPlan(interval: interval)
    plan.preempt = scenario.preempt
    plan.virtualMAC = virtualMAC
    plan.hasRoute = hasRoute
    plan.realtime = scenario == .stress
    if let probed {
      plan.probes = false
      plan.servers = [probed.server]
      plan.questions = [.kind(probed, rhythm: "interval: 1s, timeout: 500ms, rise: 1, fall: 3")]
    }
    // Where the hosts are to be short of processor time, they do not go first.
    if scenario != .stress { Precedence.take(Precedence.hosts) }
    defer { Precedence.take(0) }
    narrate("two hosts, a client and a switch; \(agent.name) on both hosts")
    let bench = try Bench(
      agent: agent,
      plan: plan,
      paths: scenario.paths,
      workspace: workspace,
      fallbackService: fallbackService
    )
    defer { bench.tearDown() }
    let attacker = scenario == .attack ? try Attacker(in: bench.lab) : nil
    defer { _ = try? attacker?.stop() }
    let waiting: WaitingClients = try settleWithClients(bench)
    defer { waiting.end() }
    let promisesResets: Bool = agent.resetsConnections
    let processors = try ProcessorWatch(before: plan.realtime ? Precedence.realtimeAgents : Precedence.hosts)
    defer { _ = try? processors.stop() }
    try bench.startClient(awaitsLateHandshakes: true)
    MonotonicClock.sleep(for: .milliseconds(200))
    if promisesResets, scenario.isUnannounced { awaitReplication(of: waiting, bench) }
    try HeartbeatTap.waitForHeartbeat(of: bench.alpha, in: bench.lab, atMost: interval * 2)
    MonotonicClock.sleep(for: interval.scaled(by: agent.meanIntervalShare * phase))

    let changes = bench.agent.stateChanges(on: bench.alpha)
    let begin = MonotonicClock.now
    let partition = try perform(bench, attacker)
    bench.expectAnswers()
    MonotonicClock.sleep(for: interval * 2 + .milliseconds(500))
    let end = MonotonicClock.now
    let (client, answers) = try bench.finish()
    let machine = try processors.stop()
    // Tickles wait until the move is final, and a client that missed the first answers another only half a second later.
    if promisesResets, partition == nil, scenario.budget(interval: interval).takeovers != 0 {
      _ = MonotonicClock.wait(atMost: GroupSettings.defaultRideThrough + .seconds(1)) { waiting.haveAllEnded }
    }

    var measurement = Measurement(
      client: client.within(begin..<end),
      // With the last answer before the fault: the first after it may already be another's.
      answers: answers.within(begin - answers.period..<end),
      partition: partition,
      machine: machine
    )
    measurement.arrival = client.firstAnswer(of: bench.beta.number, after: begin).map { $0 - begin }
    if scenario.budget(interval: interval).takeovers == 0 {
      measurement.stateChanges = abs(bench.agent.stateChanges(on: bench.alpha) - changes)
    }
    measurement.connections = waiting.finish(since: begin)
    measurement.slowestConnection = max(measurement.slowestConnection, bench.slowestLateHandshake)
    measurement.problems = bench.problems
    if !measurement.problems.isEmpty || promisesResets && measurement.connections.hung > 0 {
      measurement.logs = bench.logTails()
    }
    return measurement
  }

  /// Gets everything ready. The clients connect as early as they can, so that they age while the agents settle.
  private func settleWithClients(_ bench: Bench) throws(DrillError) -> WaitingClients {
    bench.waitForFirst()
    if scenario.isUnannounced, bench.watch.answered(by: [bench.alpha]) {
      let waiting = try WaitingClients(in: bench.lab.clientNamespace)
      do throws(DrillError) {
        try bench.settle()
      } catch {
        waiting.end()
        throw error
      }
      return waiting
    }
    try bench.settle()
    try prepare(bench)
    return try WaitingClients(in: bench.lab.clientNamespace)
  }

  /// Waits until the backup knows the connections, but no longer than is promised.
  private func awaitReplication(of waiting: WaitingClients, _ bench: Bench) {
    let rest: Duration = waiting.opened + ConnectionTally.replicatedAge - MonotonicClock.now
    _ = MonotonicClock.wait(atMost: rest, every: .milliseconds(50)) {
      agent.listedConnections(on: bench.beta) >= WaitingClients.count
    }
  }

  /// What has to be so before the fault.
  private func prepare(_ bench: Bench) throws(DrillError) {
    switch scenario {
    case .preemptiveReturn:
      narrate("stopping \(agent.name) on alpha; beta takes over")
      try stopAlpha(bench)
    case .attack:
      // What is recorded here, handovers and an earlier incarnation of each agent, is what the attacker will replay.
      narrate("attacker records while \(agent.name) is stopped and started again on alpha")
      try stopAlpha(bench)
      try bench.restartAgent(on: bench.alpha)
      try bench.settle()
    default: break
    }
  }

  private func stopAlpha(_ bench: Bench) throws(DrillError) {
    let process = bench.agents[bench.alpha.number]
    process.signal(SIGTERM)
    guard process.waitForEnd(atMost: interval * 4 + .seconds(5)), bench.expect([bench.beta]) else {
      throw DrillError("stop", "\(agent.name) on alpha", bench.logTails().joined(separator: "\n"))
    }
    MonotonicClock.sleep(for: interval * 2)
  }

  /// Makes it happen, and waits for what should come of it.
  ///
  /// - Returns: While the hosts could not hear each other.
  private func perform(_ bench: Bench, _ attacker: Attacker?) throws(DrillError) -> Range<Instant>? {
    let (alpha, beta) = (bench.alpha, bench.beta)
    let master = bench.agents[alpha.number]
    switch scenario {
    case .quiet:
      narrate("leaving everything alone for 5 s")
      MonotonicClock.sleep(for: .seconds(5))
    case .stop:
      narrate("SIGTERM to \(agent.name) on alpha")
      master.signal(SIGTERM)
      bench.expect([beta])
    case .killAgent, .kill:
      let part = scenario == .kill ? ChildProcess.Part.everything : .agent
      narrate("SIGKILL to \(part == .agent ? "the agent" : "all") of \(agent.name) on alpha")
      master.kill(part)
      bench.expect([beta])
      if agent.guardian != nil { expectNoRemains(bench, of: part) }
    case .killGuardian: killGuardian(bench, of: master)
    case .hangAgent, .hang: hang(scenario == .hang ? .everything : .agent, bench, of: master)
    case .serviceCrash:
      narrate("SIGKILL to the service on alpha")
      bench.crashService(on: alpha)
      bench.expect([beta])
    case .failedProbe:
      narrate("/health answers 500 on alpha")
      try bench.services[alpha.number].failHealthCheck()
      bench.expect([beta])
    case .cable, .cableOfTwo:
      narrate("pulling alpha's cable to the clients")
      try bench.lab.inject(.cablePulled(alpha, path: 0))
      bench.expect([beta])
    case .powerOff:
      narrate("dropping all frames from and to alpha")
      try bench.lab.inject(.powerOff(alpha))
      bench.expect([beta])
    case .partition:
      return try part(bench)
    case .heartbeatsBlocked: try blockHeartbeats(bench)
    case .preemptiveReturn:
      narrate("starting \(agent.name) on alpha")
      try bench.restartAgent(on: alpha)
      bench.expect([alpha])
    case .handover:
      narrate("handover web --to beta")
      try bench.agent.handOver(from: alpha, to: beta)
      bench.expect([beta])
    case .loss30, .loss50:
      let percent = scenario == .loss30 ? 30 : 50
      narrate("dropping \(percent) % of the frames between the hosts for \(duration.readable)")
      try bench.lab.inject(.loss(percent: percent))
      MonotonicClock.sleep(for: duration)
    case .attack:
      try attack(bench, attacker)
    case .stress:
      try stress(bench)
    }
    return nil
  }

  private func blockHeartbeats(_ bench: Bench) throws(DrillError) {
    narrate("dropping the heartbeats between the hosts")
    try bench.lab.inject(.heartbeatsBlocked)
    MonotonicClock.sleep(for: interval * 6 + .seconds(1))
  }

  private func killGuardian(_ bench: Bench, of master: ChildProcess) {
    narrate("SIGKILL to the guardian of \(agent.name) on alpha")
    let guardians = master.processes(.guardian)
    master.kill(.guardian, known: guardians)
    bench.expect("a new guardian", within: .seconds(1)) {
      !guardians.isEmpty && master.processes(.guardian).contains { !guardians.contains($0) }
    }
    MonotonicClock.sleep(for: interval * 2 + .milliseconds(500))
    bench.expect([bench.alpha])
  }

  private func hang(_ part: ChildProcess.Part, _ bench: Bench, of master: ChildProcess) {
    let sleepers = master.processes(part)
    narrate("SIGSTOP to \(part == .agent ? "the agent" : "all") of \(agent.name) on alpha")
    for process in sleepers { process.signal(SIGSTOP) }
    bench.expect([bench.beta])
    MonotonicClock.sleep(for: interval * 2)
    narrate("SIGCONT: \(agent.name) on alpha wakes up")
    for process in sleepers { process.signal(SIGCONT) }
    bench.expect("alpha to take part again") {
      agent.hasSettled(master: bench.beta, backups: [bench.alpha], plan: bench.plan)
    }
    expectOne(bench)
  }

  private func part(_ bench: Bench) throws(DrillError) -> Range<Instant> {
    narrate("dropping all frames between the hosts")
    let begin = MonotonicClock.now
    try bench.lab.inject(.partition)
    bench.expect("both hosts to answer, as a pair must") { bench.watch.answered(by: bench.lab.hosts) }
    MonotonicClock.sleep(for: interval * 2 + .milliseconds(200))
    narrate("healing the network")
    try bench.lab.heal()
    let end = MonotonicClock.now
    expectOne(bench)
    return begin..<end
  }

  /// After a death: an agent that was killed alone is started again by its guardian, and where nobody is left to take
  /// the address away the kernel will.
  private func expectNoRemains(_ bench: Bench, of part: ChildProcess.Part) {
    if part == .agent {
      bench.expect("alpha to take part again") {
        agent.hasSettled(master: bench.beta, backups: [bench.alpha], plan: bench.plan)
      }
    } else {
      bench.expect("alpha's kernel to have the address for a limited time only") {
        !bench.lab.hasVirtualAddressForEver(bench.alpha)
      }
    }
  }

  private func stress(_ bench: Bench) throws(DrillError) {
    narrate("stress-ng --cpu 8 for \(duration.readable)")
    let load = try ChildProcess(
      ["stress-ng", "--cpu", "8", "--quiet"],
      in: bench.lab.clientNamespace,
      logPath: bench.lab.directory + "/stress.log",
      workspace: bench.lab.workspace
    )
    defer { load.end() }
    MonotonicClock.sleep(for: duration)
    bench.expect("stress-ng to go on to the end", within: .zero) { load.isRunning }
  }

  private func expectOne(_ bench: Bench) {
    bench.expect("one host alone to answer for the address") {
      bench.lab.hosts.contains { bench.watch.answered(by: [$0], for: .milliseconds(100)) }
    }
  }

  private func attack(_ bench: Bench, _ attacker: Attacker?) throws(DrillError) {
    narrate("attacker attacks both hosts for \(duration.readable)")
    attacker?.attack()
    MonotonicClock.sleep(for: duration / 2)
    narrate("\(agent.name) on beta is killed and started again under attack")
    bench.agents[bench.beta.number].end()
    try bench.restartAgent(on: bench.beta)
    MonotonicClock.sleep(for: duration / 2)
    let summary = try attacker?.stop() ?? ""
    narrate("attacker gives up: \(summary)")
    bench.expect([bench.alpha])
  }
}
