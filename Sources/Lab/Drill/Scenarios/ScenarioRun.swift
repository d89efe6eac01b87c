// One run of one scenario: a fresh lab, some quiet, then the fault at some moment between two heartbeats, then
// watching until the dust has settled.

import Base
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
  /// Whether the address has a MAC address that moves along.
  package var virtualMAC = false
  /// Whether only the route of the group leads to the clients.
  package var hasRoute = false
  /// Receives progress messages.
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
    try attempt(workspace: workspace).outcome.get()
  }

  /// The outcome of a run, and the machine's longest stall, which may explain a failed set-up.
  typealias Watched = (outcome: Result<Measurement, DrillError>, stall: Duration)

  /// Runs it, and watches the machine from the start of the set-up.
  func attempt(workspace: Workspace) -> Watched {
    var processors: ProcessorWatch?
    do throws(DrillError) {
      let watch = try ProcessorWatch(before: scenario == .stress ? Precedence.realtimeAgents : Precedence.hosts)
      processors = watch
      let measurement: Measurement = try run(workspace: workspace, processors: watch)
      return (.success(measurement), measurement.longestStall)
    } catch {
      return (.failure(error), (try? processors?.stop().longest) ?? .zero)
    }
  }

  private func run(workspace: Workspace, processors: ProcessorWatch) throws(DrillError) -> Measurement {
    var plan = ClusterPlan(interval: interval)
    plan.preempt = scenario.preempt
    // Ride-through would bring the VIP back even without preemption.
    if !scenario.preempt { plan.rideThrough = .zero }
    plan.virtualMAC = virtualMAC
    plan.hasRoute = hasRoute
    plan.realtime = scenario == .stress
    // The hosts get real-time priority, except in the scenario that starves them of CPU time.
    if scenario != .stress { Precedence.take(Precedence.hosts) }
    defer { Precedence.take(0) }
    narrate("two hosts, a client and a switch; \(agent.name) on both hosts")
    let cluster = try Cluster(agent: agent, plan: plan, paths: scenario.paths, workspace: workspace)
    defer { cluster.tearDown() }
    let attacker = scenario == .attack ? try Attacker(in: cluster.lab) : nil
    defer { _ = try? attacker?.stop() }
    let waiting: ResetWatch = try settleWithClients(cluster)
    defer { waiting.end() }
    let promisesResets: Bool = agent.resetsConnections
    let settled: Instant = MonotonicClock.now
    try cluster.startClient(awaitsLateHandshakes: true)
    MonotonicClock.sleep(for: .milliseconds(200))
    if promisesResets, scenario.isUnannounced { awaitReplication(of: waiting, cluster) }
    try HeartbeatTap.waitForHeartbeat(of: cluster.alpha, in: cluster.lab, atMost: interval * 2)
    MonotonicClock.sleep(for: interval.scaled(by: agent.meanIntervalShare * phase))

    let changes = cluster.agent.stateChanges(on: cluster.alpha)
    let begin = MonotonicClock.now
    let partition = try perform(cluster, attacker)
    cluster.expectAnswers()
    MonotonicClock.sleep(for: interval * 2 + .milliseconds(500))
    let end = MonotonicClock.now
    let (client, answers) = try cluster.finish()
    let machine = try processors.stop()
    // Tickles wait until the move is final, and a client that missed the first answers another only half a second later.
    // A failback drains these connections instead.
    if promisesResets, partition == nil, scenario != .preemptiveReturn,
      scenario.budget(interval: interval).takeovers != 0
    {
      _ = MonotonicClock.wait(atMost: GroupSettings.defaultRideThrough + .seconds(1)) { waiting.haveAllEnded }
    }

    var measurement = Measurement(
      client: client.within(begin..<end),
      // The window includes the last answer before the fault, since the next one may already be the successor's.
      answers: answers.within(begin - answers.period..<end),
      partition: partition,
      machine: Lateness(machine.spans.filter { $0.upperBound > settled })
    )
    measurement.longestStall = machine.longest
    if scenario.budget(interval: interval).takeovers == 0 {
      measurement.stateChanges = abs(cluster.agent.stateChanges(on: cluster.alpha) - changes)
    }
    measurement.connections = waiting.finish(since: begin)
    measurement.slowestConnection = max(measurement.slowestConnection, cluster.prober?.slowestLateHandshake ?? .zero)
    measurement.problems = cluster.problems
    if !measurement.problems.isEmpty || promisesResets && measurement.connections.hung > 0 {
      measurement.logs = cluster.logTails()
    }
    return measurement
  }

  /// Gets everything ready. The clients connect as early as they can, so that they age while the agents settle.
  private func settleWithClients(_ cluster: Cluster<ClusterPlan>) throws(DrillError) -> ResetWatch {
    cluster.waitForFirst()
    if scenario.isUnannounced, cluster.isAnswered(by: [cluster.alpha]) {
      let waiting = try ResetWatch(in: cluster.lab.clientNamespace)
      do throws(DrillError) {
        try cluster.settle()
      } catch {
        waiting.end()
        throw error
      }
      return waiting
    }
    try cluster.settle()
    try prepare(cluster)
    return try ResetWatch(in: cluster.lab.clientNamespace)
  }

  /// Waits until the backup knows the connections, but no longer than is promised.
  private func awaitReplication(of waiting: ResetWatch, _ cluster: Cluster<ClusterPlan>) {
    let rest: Duration = waiting.opened + ConnectionTally.replicatedAge - MonotonicClock.now
    _ = MonotonicClock.wait(atMost: rest, every: .milliseconds(50)) {
      agent.listedConnections(on: cluster.beta) >= ResetWatch.count
    }
  }

  /// Brings the cluster into the state that the scenario starts from.
  private func prepare(_ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    switch scenario {
    case .preemptiveReturn:
      narrate("stopping \(agent.name) on alpha; beta takes over")
      try stopAlpha(cluster)
    case .attack:
      // The attacker will replay the handovers and the heartbeats of earlier daemons that it records here.
      narrate("attacker records while \(agent.name) is stopped and started again on alpha")
      try stopAlpha(cluster)
      try cluster.start(on: cluster.alpha)
      try cluster.settle()
    default: break
    }
  }

  private func stopAlpha(_ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    try cluster.stop(cluster.alpha, within: interval * 4 + .seconds(5))
    guard cluster.expect([cluster.beta]) else { throw cluster.failedMove }
    MonotonicClock.sleep(for: interval * 2)
  }

  /// Injects the scenario's fault, and waits for its expected result.
  ///
  /// - Returns: The duration of the partition, in the scenario that has one.
  private func perform(_ cluster: Cluster<ClusterPlan>, _ attacker: Attacker?) throws(DrillError) -> Range<Instant>? {
    let (alpha, beta) = (cluster.alpha, cluster.beta)
    switch scenario {
    case .quiet:
      narrate("leaving everything alone for 5 s")
      MonotonicClock.sleep(for: .seconds(5))
    case .stop:
      narrate("SIGTERM to \(agent.name) on alpha")
      try cluster.inject(.stop(alpha))
      cluster.expect([beta])
    case .killAgent, .kill:
      let part = scenario == .kill ? ChildProcess.Part.everything : .agent
      narrate("SIGKILL to \(part == .agent ? "the agent" : "all") of \(agent.name) on alpha")
      try cluster.inject(.kill(alpha, part))
      cluster.expect([beta])
      if agent.guardian != nil { expectNoRemains(cluster, of: part) }
    case .killGuardian: try killGuardian(cluster)
    case .hangAgent, .hang: try hang(scenario == .hang ? .everything : .agent, cluster)
    case .serviceCrash:
      narrate("SIGKILL to the service on alpha")
      try cluster.inject(.crash(.web, on: alpha))
      cluster.expect([beta])
    case .failedProbe:
      narrate("/health answers 500 on alpha")
      try cluster.inject(.failHealthCheck(alpha))
      cluster.expect([beta])
    case .cable, .cableOfTwo:
      narrate("pulling alpha's cable to the clients")
      try cluster.inject(.cablePulled(alpha, path: 0))
      cluster.expect([beta])
    case .powerOff:
      narrate("dropping all frames from and to alpha")
      try cluster.inject(.powerOff(alpha))
      cluster.expect([beta])
    case .partition:
      return try part(cluster)
    case .heartbeatsBlocked: try blockHeartbeats(cluster)
    case .preemptiveReturn:
      narrate("starting \(agent.name) on alpha")
      try cluster.start(on: alpha)
      cluster.expect([alpha])
    case .handover:
      narrate("handover web --to beta")
      try cluster.agent.handOver(from: alpha, to: beta)
      cluster.expect([beta])
    case .loss30, .loss50:
      let percent = scenario == .loss30 ? 30 : 50
      narrate("dropping \(percent) % of the frames between the hosts for \(duration.readable)")
      try cluster.inject(.loss(percent: percent))
      MonotonicClock.sleep(for: duration)
    case .attack:
      try attack(cluster, attacker)
    case .stress:
      try stress(cluster)
    }
    return nil
  }

  private func blockHeartbeats(_ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    narrate("dropping the heartbeats between the hosts")
    try cluster.inject(.heartbeatsBlocked)
    MonotonicClock.sleep(for: interval * 6 + .seconds(1))
  }

  private func killGuardian(_ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    let master: ChildProcess = try cluster.daemon(on: cluster.alpha)
    narrate("SIGKILL to the guardian of \(agent.name) on alpha")
    let guardians = master.processes(.guardian)
    master.kill(.guardian, known: guardians)
    cluster.expect("a new guardian", within: .seconds(1)) {
      !guardians.isEmpty && master.processes(.guardian).contains { !guardians.contains($0) }
    }
    MonotonicClock.sleep(for: interval * 2 + .milliseconds(500))
    cluster.expect([cluster.alpha])
  }

  private func hang(_ part: ChildProcess.Part, _ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    narrate("SIGSTOP to \(part == .agent ? "the agent" : "all") of \(agent.name) on alpha")
    try cluster.inject(.freeze(cluster.alpha, part))
    cluster.expect([cluster.beta])
    MonotonicClock.sleep(for: interval * 2)
    narrate("SIGCONT: \(agent.name) on alpha wakes up")
    try cluster.heal(parentsFirst: true)
    cluster.expect("alpha to take part again") {
      agent.hasSettled(master: cluster.beta, backups: [cluster.alpha], plan: cluster.plan)
    }
    cluster.expectOneHost()
  }

  private func part(_ cluster: Cluster<ClusterPlan>) throws(DrillError) -> Range<Instant> {
    narrate("dropping all frames between the hosts")
    let begin = MonotonicClock.now
    try cluster.inject(.partition)
    cluster.expect("both hosts to answer, as a pair must") { cluster.isAnswered(by: cluster.hosts) }
    MonotonicClock.sleep(for: interval * 2 + .milliseconds(200))
    narrate("healing the network")
    try cluster.heal()
    let end = MonotonicClock.now
    cluster.expectOneHost()
    return begin..<end
  }

  /// Checks the clean-up after a kill. The guardian restarts an agent that died alone; if both died, the kernel must let the
  /// VIP expire.
  private func expectNoRemains(_ cluster: Cluster<ClusterPlan>, of part: ChildProcess.Part) {
    if part == .agent {
      cluster.expect("alpha to take part again") {
        agent.hasSettled(master: cluster.beta, backups: [cluster.alpha], plan: cluster.plan)
      }
    } else {
      cluster.expect("alpha's kernel to have the address for a limited time only") {
        !cluster.lab.hasVirtualAddressForEver(cluster.alpha)
      }
    }
  }

  private func stress(_ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    narrate("stress-ng --cpu 8 for \(duration.readable)")
    let load = try ChildProcess(
      ["stress-ng", "--cpu", "8", "--quiet"],
      in: cluster.lab.clientNamespace,
      logPath: cluster.lab.directory + "/stress.log",
      workspace: cluster.lab.workspace
    )
    defer { load.end() }
    MonotonicClock.sleep(for: duration)
    cluster.expect("stress-ng to go on to the end", within: .zero) { load.isRunning }
  }

  private func attack(_ cluster: Cluster<ClusterPlan>, _ attacker: Attacker?) throws(DrillError) {
    narrate("attacker attacks both hosts for \(duration.readable)")
    attacker?.attack()
    MonotonicClock.sleep(for: duration / 2)
    narrate("\(agent.name) on beta is killed and started again under attack")
    try cluster.daemon(on: cluster.beta).end()
    try cluster.start(on: cluster.beta)
    MonotonicClock.sleep(for: duration / 2)
    let summary = try attacker?.stop() ?? ""
    narrate("attacker gives up: \(summary)")
    cluster.expect([cluster.alpha])
  }
}
