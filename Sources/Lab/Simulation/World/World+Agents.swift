// An agent's event loop: what reaches the process, in which order it looks at it, and when it does not get to look.
//
// The loop reads all that has arrived before it lets a timer fire, as a node wants it.

import Base
import Election
import Health
import Wire

extension World {
  /// A host's agent begins, with a memory and a gate as the last one left them.
  func begin(_ host: Int) {
    guard hosts[host].agent == nil else { return }
    hosts[host].plan = plan
    guard let settings = try? settings(of: host, plan) else { return violate("Plan", "the configuration is refused") }
    hosts[host].incarnations += 1
    (hosts[host].startedAt, hosts[host].lastUnattended) = (now, now)
    // In a calm nobody is in maintenance, whatever the last agent kept.
    if isCalm { hosts[host].maintenance = Maintenance(isOn: false) }
    let incarnation = hosts[host].incarnations
    var memory = Node.Memory(
      terms: hosts[host].terms,
      maintenance: hosts[host].maintenance,
      interval: hosts[host].longestInterval,
      voters: hosts[host].voters
    )
    (memory.roles, memory.handoverOnly) = (hosts[host].roles, hosts[host].manual)
    memory.owners = hosts[host].owners
    memory.files = hosts[host].files
    memory.sharedFailures = hosts[host].sharedFailures
    memory.wasKilled = exchange(&hosts[host].kernel.gate.isInstalled, with: plan.hasGate)
    let node = Node(
      settings: settings,
      bootID: UInt64.random(in: 1...UInt64.max, using: &hosts[host].nodeDice),
      memory: memory,
      at: hosts[host].clock.time(at: now)
    )
    let born = hosts[host].clock.time(at: now)
    let agent = Agent(node: node, claimingAs: identity(of: node, on: host), incarnation: incarnation, born: born)
    hosts[host].lastBootID = node.bootID
    agent.owesPlan = true
    if judge.isExpected { agent.resetter = Resetter(of: agent, on: host, self) }
    hosts[host].agent = agent
    // The gate of an earlier incarnation is replaced by a closed one; addresses that no group mentions any more are removed.
    hosts[host].kernel.gate.end()
    hosts[host].forwarder.removeAll()
    let known = settings.groups.flatMap(\.virtualAddresses)
    hosts[host].kernel.remove(hosts[host].kernel.entries.map(\.address).filter { !known.contains($0) })
    note("the agent starts", of: host)
    look()
    reportReach(of: host)
    watchLinks(of: settings, on: host)
    reportBypassedLinks(of: host)
    reportHardwareAddresses(of: host)
    give(.input(.start), to: host)
    pursueClaims(host)
    if plan.defaultProbe != nil {
      agent.probers = settings.groups.enumerated().map { group, settings in
        settings.probes.enumerated().map { Prober($1, at: $0, of: group, on: host, incarnation, self) }
      }
    } else if plan.hasProbes {
      schedule(.probes(host: host, incarnation: incarnation), in: .milliseconds(5))
    }
  }

  // MARK: In

  func arrive(_ datagram: Datagram) {
    let (from, to) = (datagram.route.from, datagram.route.to)
    guard !hosts[to].isDown(datagram.route.path), !isCrowdedOut(at: to) else {
      if !datagram.isHostile, !datagram.isDamaged { noteLoss(from: from, to: to, sentAt: datagram.sentAt) }
      return
    }
    // Only the first copy counts with the node, and so with the ledger.
    if !datagram.isHostile, !datagram.isDamaged, !network.isDelivered(datagram) {
      network.changeLedger(from: from, to: to) { $0.lastArrived = now }
      if !datagram.isQueued { noteDelivery(from: from, to: to) }
    }
    guard hosts[to].isPowered, !hosts[to].isAsleep else { return }
    give(.datagram(datagram), to: to)
  }

  /// Whether a datagram finds no room, which one in five does in the middle of a flood.
  private func isCrowdedOut(at host: Int) -> Bool {
    now < hosts[host].floodEnds && !hosts[host].luck.chance(0.2)
  }

  /// Hands something to a host's agent: now, or once it gets to look.
  func give(_ incoming: Agent.Incoming, to host: Int) {
    guard let agent = hosts[host].agent else { return }
    guard agent.isFree else {
      // Only what comes through a socket can be lost for want of room.
      if case .datagram = incoming, agent.inbox.count >= Agent.inboxLimit { return }
      agent.inbox.append(incoming)
      return
    }
    handle(incoming, host)
    goOn(host)
  }

  private func handle(_ incoming: Agent.Incoming, _ host: Int) {
    switch incoming {
    case .input(.addressesLost(let former, let addresses)):
      // The kernel names the address alone, which a reload may have put into another group meanwhile.
      let group = hosts[host].agent?.node.groups.first {
        $0.settings.virtualAddresses.contains(where: addresses.contains)
      }
      handle(.addressesLost(group: group?.id ?? former, addresses), host)
    case .input(let input): handle(input, host)
    case .datagram(let datagram):
      guard let agent = hosts[host].agent, !hasBecomeFresh(datagram) else { return }
      let strangers = agent.node.rejected.unadmitted
      do throws(HeartbeatCodec.Refusal) {
        let heartbeat = try codec.decode(datagram.bytes)
        if datagram.isHostile { checks.authenticity.judge(heartbeat, datagram, host, self) }
        checks.authenticity.judgeHeader(of: heartbeat, host, self)
        handle(.heartbeat(heartbeat), host)
      } catch {
        transcript.mix(UInt64(host))
      }
      // What came before its sender was admitted has not counted, and a copy that comes later may.
      let counts = agent.node.rejected.unadmitted == strangers
      if counts, !datagram.isHostile, !datagram.isDamaged { network.noteDelivered(datagram) }
    }
  }

  /// Lets the node handle one input, and carries out what it says.
  func handle(_ input: Input, _ host: Int) {
    guard let agent = hosts[host].agent else { return }
    let incarnation = agent.incarnation
    switch input {
    case .start: hosts[host].kernel.gate.elected = agent.node.settings.electedAddresses
    case .reconfigure(let settings, _): hosts[host].kernel.gate.elected = settings.electedAddresses
    default: break
    }
    if agent.node.settings.groups.contains(where: { $0.safety == .quorum }) { hosts[host].neededMajorityAt = now }
    // However quick, no two inputs are handled at one instant of the host's clock.
    let time = max(hosts[host].clock.time(at: now), agent.lastTime + .nanoseconds(1))
    agent.lastTime = time
    if case .probe(let group, let probe, nil, let result) = input,
      agent.outages.note(result, of: ProbeName(group: name(of: group), probe: probe), at: time)
    {
      let health: GroupHealth? = agent.node.index(of: group).map { agent.node.groups[$0].health }
      agent.outages.review(name(of: group), { _ in health }, at: time)
      collectOutages(of: host)
    }
    agent.leaseEnds = agent.node.lease.isRunning ? agent.node.lease.ends : nil
    let effects = agent.node.handle(input, at: time, using: &hosts[host].nodeDice)
    checks.nodes.look(at: host, after: input, effects, self)
    agent.runner = EffectRunner(effects)
    perform(host, incarnation)
    guard hosts[host].agent?.incarnation == incarnation else { return }
    if agent.outages.hasArrivals {
      agent.outages.followArrivals(at: time, lease: agent.node.leaseTiming.lease, agent.node.isArriving)
      collectOutages(of: host)
    }
    if agent.outages.hasDoubts {
      agent.outages.confirm(unless: agent.node.isUnreached)
      collectOutages(of: host)
    }
    setTimer(of: host)
  }

  /// The network is never idle, so every host that is connected receives frames.
  func countFrames(_ host: Int) {
    guard let incarnation = hosts[host].agent?.incarnation else { return }
    let state: SimulatedHost = hosts[host]
    if !state.isAsleep, (0..<plan.paths).contains(where: { !state.isDown($0) && state.port.delivers(on: $0, at: now) })
    {
      state.frames += 1
    }
    schedule(
      .input(.framesCounted(state.frames, anywhere: state.frames), host: host, incarnation: incarnation),
      in: .microseconds(100)
    )
  }

  // MARK: Time

  private func setTimer(of host: Int) {
    guard let agent = hosts[host].agent, let deadline = agent.node.nextDeadline else { return }
    if let armed = agent.armed, armed <= deadline { return }
    agent.timer += 1
    agent.armed = deadline
    let number = agent.timer
    let moment = max(hosts[host].clock.moment(of: deadline), now)
    let late = hosts[host].luck.span(hosts[host].lateness).nanoseconds
    queue.schedule(.timer(host: host, incarnation: agent.incarnation, number: number), at: moment + late)
  }

  func timerFires(_ host: Int, _ incarnation: Int, _ number: Int) {
    guard let agent = hosts[host].agent, agent.incarnation == incarnation, agent.timer == number else { return }
    agent.armed = nil
    guard agent.isFree else {
      agent.isTimerDue = true
      return
    }
    handle(.timer, host)
    goOn(host)
  }

  func stallEnds(_ host: Int, _ incarnation: Int) {
    guard hosts[host].agent?.incarnation == incarnation else { return }
    hosts[host].agent?.isStalled = false
    if hosts[host].isAway { (hosts[host].isAway, hosts[host].lastUnattended) = (false, now) }
    goOn(host)
  }

  /// Goes through what has piled up, as far as nothing holds the process up again.
  func goOn(_ host: Int) {
    while let agent = hosts[host].agent, agent.isRunning, !agent.isBusy {
      if agent.underWay != nil || !agent.runner.isDone {
        perform(host, agent.incarnation)
        guard hosts[host].agent?.incarnation == agent.incarnation else { return }
        setTimer(of: host)
      } else if agent.isTimerDue, agent.inbox.isEmpty {
        agent.isTimerDue = false
        handle(.timer, host)
      } else if let incoming = agent.inbox.first {
        agent.inbox.removeFirst()
        handle(incoming, host)
      } else {
        if agent.owesPlan { sendPlan(agent, host) }
        return
      }
    }
  }

  // MARK: Held up

  /// Stops a process (SIGSTOP).
  func pause(_ host: Int, for span: Duration?) {
    guard let agent = hosts[host].agent, !agent.isStopped else { return }
    agent.isStopped = true
    agent.pauses += 1
    if let span { schedule(.pauseEnds(host: host, incarnation: agent.incarnation, pause: agent.pauses), in: span) }
    hosts[host].lastUnattended = now
  }

  /// Lets a stopped process go on (SIGCONT).
  func resume(_ host: Int) {
    guard let agent = hosts[host].agent, agent.isStopped, !hosts[host].isAsleep else { return }
    hosts[host].agent?.isStopped = false
    hosts[host].lastUnattended = now
    judge.look(self)
    if let operation = hosts[host].kernel.operations.first {
      schedule(.kernelDone(host: host, number: operation.number), in: hosts[host].luck.span(hosts[host].kernel.delay))
    }
    goOn(host)
  }

  /// The scheduler does not run the agent for a while.
  func stall(_ host: Int, for span: Duration) {
    guard let incarnation = hosts[host].agent?.incarnation else { return }
    hosts[host].agent?.isStalled = true
    schedule(.stallEnds(host: host, incarnation: incarnation), in: span)
    // A longer stall puts a node into hold-down.
    guard span > min(plan.interval / 2, .milliseconds(250)) else { return }
    (hosts[host].isAway, hosts[host].lastUnattended) = (true, now)
  }
}
