// What a node's effects do, one after the other: an agent can be held up, or killed, between any two of them.

import Base
import Election
import Heartbeats
import Settings

extension World {
  /// Carries out an agent's effects until they are done or something stops it.
  func perform(_ host: Int, _ incarnation: Int) {
    guard let agent = hosts[host].agent else { return }
    agent.isBusy = true
    while let upcoming = agent.underWay ?? agent.runner.upcoming {
      // Transit probes are not simulated, so no fault strikes at this effect.
      if case .answerTransitProbes = upcoming {
        _ = agent.runner.next(at: hosts[host].clock.time(at: now))
        continue
      }
      if !upcoming.isBookkeeping { strike(.before, upcoming, host) }
      guard hosts[host].agent?.incarnation == incarnation else { return }
      guard agent.isRunning, !waitsForGate(agent, upcoming, host) else {
        agent.isBusy = false
        return
      }
      if agent.underWay == nil {
        guard case .carryOut(let effect)? = agent.runner.next(at: hosts[host].clock.time(at: now)) else { continue }
        agent.underWay = effect
      }
      if let loss = carryOut(upcoming, host) { agent.runner.noteLoss(loss) }
      // The kernel may have to be asked again.
      if agent.gateChange != nil, agent.runner.loss == nil { continue }
      (agent.gateChange, agent.underWay) = (nil, nil)
      if !upcoming.isBookkeeping { strike(.after, upcoming, host) }
      guard hosts[host].agent?.incarnation == incarnation else { return }
    }
    agent.isBusy = false
    let loss = agent.runner.loss
    agent.runner = EffectRunner()
    guard let loss else { return agent.lossesInTurn = 0 }
    agent.lossesInTurn += 1
    guard agent.lossesInTurn < 50 else {
      return violate("Turn", "\(Plan.names[host]) takes what it loses again and again, and never comes to rest")
    }
    handle(.leaseLost(loss), host)
  }

  /// Does what may happen to an agent just before or after an effect.
  private func strike(_ side: Command.Side, _ effect: Effect, _ host: Int) {
    if !hosts[host].traps.isEmpty { spring(side, effect, host) }
    guard side == .before, hosts[host].stall.perMille > 0,
      hosts[host].luck.number(1...1000) <= hosts[host].stall.perMille
    else { return }
    stall(host, for: hosts[host].luck.span(.zero...hosts[host].stall.span))
  }

  private func spring(_ side: Command.Side, _ effect: Effect, _ host: Int) {
    let kind = Command.EffectKind(effect)
    guard let index = hosts[host].traps.firstIndex(where: { $0.side == side && $0.kind == kind }) else { return }
    let deed = hosts[host].traps.remove(at: index).deed
    apply(deed)
  }

  /// Carries one effect out; how the lease was lost, if it was.
  private func carryOut(_ effect: Effect, _ host: Int) -> LeaseLoss? {
    checks.hiccups.willCarryOut(effect, host, self)
    hosts[host].agent?.resetter?.follow(effect)
    switch effect {
    case .limit, .answerTransitProbes: break
    case .allowAddresses(let until): hosts[host].agent?.addressesUntil = until
    case .beat(let until, _):
      hosts[host].agent.map { beat($0, host, until: until) }
      renewSpeaker(of: host, until: until)
    case .send(let heartbeat, let peer): send(heartbeat, to: peer, host)
    case .advertise: violate("Effect", "\(Plan.names[host]) speaks VRRP, which no group of a plan does")
    case .beginLease(let kind, let until):
      return changeGate(host, until) { gate, until, clock, now in gate.begin(kind, until: until, clock, at: now) }?.of(
        kind
      )
    case .renewLease(let kind, let until):
      let timeouts: RenewalTimeouts? = renewalTimeouts(of: host)
      return changeGate(host, until) { gate, until, clock, now in
        gate.renew(kind, until: until, clock, at: now, by: timeouts)
      }?.of(kind)
    case .openGate(let addresses, let until): return renewGate(of: host, until: until) { $0.open(addresses) }
    case .drainGate(let addresses, let until):
      return renewGate(of: host, until: until) {
        $0.open(addresses)
        $0.drain(addresses)
      }
    case .retimeGate(let timing): hosts[host].agent?.gateTiming = timing
    case .countFrames: countFrames(host)
    case .askLinks(let questions):
      measureSilences(of: host)
      askLinks(questions, host)
    case .closeGate(let addresses): closeGate(for: addresses, host)
    case .announceRoutes(let group, let addresses, let term, _):
      announceRoutes(to: addresses, of: group, term: term, host)
    case .withdrawRoutes(let addresses): withdrawRoutes(to: addresses, host)
    case .refreshAddresses(let addresses): ask(host, WireID.none, 0, addresses, .refresh)
    case .obituary(let heartbeat, let peer): keepObituary(heartbeat, for: peer, host)
    case .addAddresses(let group, let operation, let addresses): ask(host, group, operation, addresses, .add)
    case .removeAddresses(let group, let operation, let addresses): ask(host, group, operation, addresses, .remove)
    case .drainAddresses(let group, let operation, let addresses): ask(host, group, operation, addresses, .drain)
    case .countConnections(let group, let operation, let vips): countConnections(to: vips, of: group, operation, host)
    case .findClients(let group, let operation, let addresses): findClients(on: addresses, of: group, operation, host)
    case .forward(let group, let operation, let forwarding): forward(forwarding, of: group, operation, host)
    case .stopForwarding(let group): stopForwarding(group, host)
    // `HiccupCheck` follows the first two, and no client connects while there is no master.
    case .holdClients, .keepSockets, .refuseClients: break
    case .claimVotes(let claims):
      hosts[host].agent?.claimant.claim(claims)
      pursueClaims(host)
    case .announce(let group, let addresses, _):
      checks.nodes.announced(group, addresses, host, self)
      announce(addresses, host)
    case .askForOwners(let group, let addresses): askForOwners(of: addresses, group, host)
    case .pingVIPs(let group, let addresses, let time, _): ping(addresses, of: group, askedAt: time, host)
    case .probeAfresh(let group, let names): probeAfresh(names, of: group, host)
    case .notifyHook(let group, let change): notifyHook(of: change, group, host)
    case .cancelHook(let group, _): note("\(name(of: group)): cancels the hook that it runs", of: host)
    case .runHook(let group, let operation, let hook, _): runHook(hook, group, operation, host)
    case .journal(let event): journal(event, host)
    case .answer(let request, let answer):
      note("answers request \(request): \(words(answer))", of: host)
      checks.promises.answered(request, self)
      judge.operators.answered(request, answer, self)
    case .keepHandoverOnly, .keepRole, .keepTerm, .keepOwner, .keepInterval, .keepVoters, .keepFiles,
      .keepMaintenance, .keepSharedFailures:
      store(effect, host)
    case .left: leave(host)
    }
    return nil
  }

  private func keepObituary(_ heartbeat: Heartbeat, for peer: Int, _ host: Int) {
    guard let agent = hosts[host].agent else { return }
    let route = DirectedPath(from: host, to: position(of: peer, agent.node), path: Int(heartbeat.path))
    agent.keep(Guardian.Obituary(route: route, heartbeat: heartbeat, isOfNextVersion: hosts[host].isOfNextVersion))
  }

  /// Writes the state file.
  private func store(_ effect: Effect, _ host: Int) {
    switch effect {
    case .keepHandoverOnly(let group, let record): hosts[host].manual[group] = record
    case .keepRole(let group, let memory): hosts[host].roles[group] = memory
    case .keepTerm(let group, let term): hosts[host].terms[group] = term
    case .keepOwner(let group, let record): hosts[host].owners[group] = record
    case .keepSharedFailures(let group, let names): hosts[host].sharedFailures[group] = names
    case .keepInterval(let interval):
      hosts[host].longestInterval = interval
      guard let incarnation = hosts[host].agent?.incarnation else { return }
      schedule(.input(.intervalKept, host: host, incarnation: incarnation), in: .milliseconds(2))
    case .keepFiles(let history): hosts[host].files = history
    case .keepVoters(let names): hosts[host].voters = Set(names)
    case .keepMaintenance(let on, let until): hosts[host].maintenance = Maintenance(isOn: on, until: until)
    default: break
    }
  }

  /// An agent removes its gate and ends in order.
  private func leave(_ host: Int) {
    hosts[host].agent?.hasLeft = true
    hosts[host].kernel.gate.isInstalled = false
    send(.input(.resting), host)
    if let incarnation = hosts[host].agent?.incarnation {
      schedule(.exit(host: host, incarnation: incarnation), in: .microseconds(500))
    }
  }

  private func words(_ answer: HandoverAnswer) -> String {
    switch answer {
    case .done(let master): "done, \(master) is master"
    case .refused(let cause): "refused: \(cause)"
    }
  }

  // MARK: The network

  /// The host that a node's settings list at a position.
  private func position(of peer: Int, _ node: Node) -> Int {
    Plan.names.firstIndex(of: node.settings.nodes[peer].name) ?? peer
  }

  private func send(_ heartbeat: Heartbeat, to peer: Int, _ host: Int) {
    guard let agent = hosts[host].agent else { return }
    let route = DirectedPath(from: host, to: position(of: peer, agent.node), path: Int(heartbeat.path))
    checks.says(heartbeat, host, self)
    let bytes = encode(understood(heartbeat, on: route), isOfNextVersion: hosts[host].isOfNextVersion)
    transmit(Datagram(route: route, bytes: bytes, sentAt: now))
  }

  /// A heartbeat as a version of the software writes it.
  func encode(_ heartbeat: Heartbeat, isOfNextVersion: Bool) -> [UInt8] {
    let bytes = codec.encode(heartbeat)
    return isOfNextVersion ? NextFormat.extend(bytes, codec.keys) : bytes
  }

  /// Puts bytes onto a route.
  func transmit(_ datagram: Datagram) {
    let route = datagram.route
    transcript.mix(UInt64(bitPattern: now))
    transcript.mix(UInt64(route.from << 16 | route.to << 8 | route.path))
    for byte in datagram.bytes.suffix(8) { transcript.mix(UInt64(byte)) }
    let copies = hosts[route.from].isDown(route.path) ? [] : network.fate(of: datagram, at: now)
    var isSound = false
    let datagram = network.record(datagram)
    for copy in copies {
      var arriving = datagram
      arriving.bytes = copy.bytes
      arriving.isDamaged = copy.bytes != datagram.bytes
      arriving.isQueued = network.queueing(on: route) > timing.lease
      // What was damaged on the way is as good as lost.
      isSound = isSound || !arriving.isDamaged && !arriving.isQueued
      schedule(.arrival(arriving), in: copy.delay)
    }
    if !isSound { noteLoss(from: route.from, to: route.to, sentAt: now) }
  }

  // MARK: Hooks

  func name(of group: WireID) -> String {
    plan.groupNames.first { WireID(name: $0) == group } ?? "a former group"
  }

  // MARK: The kernel

  /// Whether the agent first waits for a kernel that takes its time over a change of the gate.
  private func waitsForGate(_ agent: Agent, _ effect: Effect, _ host: Int) -> Bool {
    guard hosts[host].kernel.gateDelay > .zero, hosts[host].plan.hasGate, agent.gateSpan == nil,
      let until = effect.leaseEnd
    else { return false }
    if agent.runner.loss != nil, effect.isUnderLease { return false }
    var change = agent.gateChange ?? GateChange(until: until)
    guard case .ask(let span) = change.next(at: hosts[host].clock.time(at: now)) else { return false }
    (agent.gateChange, agent.gateSpan) = (change, span)
    stall(host, for: hosts[host].luck.span(.zero...hosts[host].kernel.gateDelay))
    return true
  }

  private func renewalTimeouts(of host: Int) -> RenewalTimeouts? {
    guard let timing = hosts[host].agent.map({ $0.gateTiming ?? $0.node.settings.timing }) else { return nil }
    return RenewalTimeouts(longest: timing.gateTime, tick: Timing.kernelTick)
  }

  /// Changes the gate as `HostLease` does, with the real `GateChange`, which stays with the agent while the kernel must be asked again.
  private func changeGate(
    _ host: Int,
    _ until: Instant,
    _ change: (inout Gate, Instant, Clock, Int64) -> Bool
  ) -> LeaseLoss? {
    guard let agent = hosts[host].agent else { return nil }
    let clock = hosts[host].clock
    let time = clock.time(at: now)
    guard hosts[host].plan.hasGate else {
      // The agent has its clock to go by.
      guard let ends = agent.leaseEnds else { return nil }
      return time < ends ? nil : .expired
    }
    var progress = agent.gateChange ?? GateChange(until: until)
    let step = agent.gateSpan.map { GateChange.Step.ask(for: $0) } ?? progress.next(at: time)
    (agent.gateChange, agent.gateSpan) = (nil, nil)
    if hosts[host].kernel.refusedGates > 0 {
      hosts[host].kernel.refusedGates -= 1
      checks.outages.refused(host, self)
      checks.handovers.refused(host, self)
      return .refused("nf_tables: ENOMEM")
    }
    guard case .ask(let span) = step else {
      if step == .close { endGate(of: host) }
      return .expired
    }
    let former = hosts[host].kernel.gate.nextEnd(after: now)
    let isDone = change(&hosts[host].kernel.gate, time + span, clock, now)
    checks.answers.leaseChanged(on: host, self)
    // A lease that is shorter now ends before anybody would look.
    if let ends = hosts[host].kernel.gate.nextEnd(after: now), let former, ends < former {
      queue.schedule(.look, at: ends)
    }
    if hosts[host].kernel.lostGateAnswers > 0 {
      hosts[host].kernel.lostGateAnswers -= 1
      // To the agent that is a refusal.
      checks.outages.refused(host, self)
      checks.handovers.refused(host, self)
      return .refused("nf_tables: no answer")
    }
    guard isDone else { return .expired }
    progress.answered(at: time)
    if progress.isOpen {
      agent.gateChange = progress
      return nil
    }
    guard progress.next(at: time) == .close else { return nil }
    endGate(of: host)
    return .expired
  }

  /// Renews the lease, and changes the gate if that still lives.
  private func renewGate(of host: Int, until: Instant, _ change: (inout Gate) -> Void) -> LeaseLoss? {
    let loss: LeaseLoss? = changeGate(host, until) { gate, until, clock, now in
      guard gate.renew(.node, until: until, clock, at: now) else { return false }
      change(&gate)
      return true
    }
    look()
    return loss
  }

  private func closeGate(for addresses: [VirtualAddress], _ host: Int) {
    // Groups that let go in one turn close the gate together, right after the first one's withdrawal.
    if hosts[host].plan.groups == 1 { checks.routes.letsGo(of: addresses, host, self) }
    hosts[host].kernel.gate.close(addresses)
    look()
  }

  private func endGate(of host: Int) {
    hosts[host].kernel.gate.end()
    look()
  }

  private func ask(
    _ host: Int,
    _ group: WireID,
    _ operation: UInt64,
    _ addresses: [VirtualAddress],
    _ kind: Kernel.Kind
  ) {
    guard let incarnation = hosts[host].agent?.incarnation else { return }
    if kind == .remove { checks.routes.letsGo(of: addresses, host, self) }
    // The real gate stays open. Here the mark tells a draining host from a second master.
    if kind == .drain, plan.isRouted { hosts[host].kernel.gate.drain(addresses) }
    let number = hosts[host].kernel.ask(group, operation, addresses, kind, incarnation: incarnation)
    guard hosts[host].kernel.operations.count == 1 else { return }
    schedule(.kernelDone(host: host, number: number), in: hosts[host].luck.span(hosts[host].kernel.delay))
  }

  func kernelDone(_ host: Int, _ number: Int) {
    guard let next = hosts[host].kernel.operations.first, next.number == number else { return }
    if now < hosts[host].kernel.silentUntil {
      return queue.schedule(.kernelDone(host: host, number: number), at: hosts[host].kernel.silentUntil)
    }
    // The worker thread stops with its process, and continues when the process is resumed.
    if hosts[host].agent?.incarnation == next.incarnation, hosts[host].agent?.isStopped == true { return }
    let file: Plan = hosts[host].plan
    let lifetime: AddressLifetime =
      hosts[host].agent?.node.addressLifetime
      ?? AddressLifetime(interval: file.interval, isGated: file.hasGate, addresses: file.groups * file.addresses)
    let late = hosts[host].luck.span(.zero...(.milliseconds(700)))
    let ends = now + (lifetime.valid + late).nanoseconds
    // What a dead agent asked for was under way before it died.
    let isInTime =
      hosts[host].agent.map { agent in
        agent.incarnation != next.incarnation
          || agent.addressesUntil.map { hosts[host].clock.time(at: now) < $0 } ?? false
      } ?? true
    guard let (operation, failure) = hosts[host].kernel.doNext(lifetimeEnds: ends, isInTime: isInTime) else { return }
    checks.answers.kernelDid(operation, failure, host, self)
    if failure != nil {
      checks.outages.refused(host, self)
      if operation.kind == .add { checks.handovers.refused(host, self) }
    }
    look()
    if operation.kind != .remove { queue.schedule(.look, at: ends) }
    if let following = hosts[host].kernel.operations.first {
      let delay = hosts[host].luck.span(hosts[host].kernel.delay)
      schedule(.kernelDone(host: host, number: following.number), in: delay)
    }
    guard operation.kind != .refresh else { return }
    let answer = Input.addressesChanged(group: operation.group, operation: operation.operation, failure: failure)
    schedule(.input(answer, host: host, incarnation: operation.incarnation), in: .microseconds(20))
  }
}

extension Effect {
  /// Whether nothing that happens to the agent can come right before or after it.
  fileprivate var isBookkeeping: Bool {
    switch self {
    case .limit, .allowAddresses, .beat, .notifyHook, .keepOwner, .keepFiles, .retimeGate,
      .countFrames, .askLinks, .keepSharedFailures:
      true
    default: false
    }
  }

  /// The end of the lease that is sent to the kernel.
  fileprivate var leaseEnd: Instant? {
    switch self {
    case .beginLease(_, let until), .renewLease(_, let until), .openGate(_, let until), .drainGate(_, let until): until
    default: nil
    }
  }
}
