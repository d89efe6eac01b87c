// What hosts do without their agents, and what becomes of them: ends, power, sleep, links, services, lifetimes.

import Base
import Election
import Health
import Settings
import Supervision

extension World {
  // MARK: Ends

  /// Kills an agent (SIGKILL).
  func crash(_ host: Int) {
    guard let agent = hosts[host].agent else { return }
    hosts[host].kernel.forgetOperations(but: !agent.isStopped && hosts[host].luck.chance(0.5))
    for group in groups(of: host, where: \.needsLease) {
      let hasSuccessor: Bool = answering(group: group).contains { $0 != host }
      judge.deaths.note(at: GroupOnHost(host: host, group: group), hasSuccessor: hasSuccessor, now: now)
    }
    gone(host, .signal(9), noticedIn: hosts[host].luck.span(.microseconds(100)...(.milliseconds(2))))
  }

  /// The plan's positions of those groups of a host's agent that meet a condition.
  func groups(of host: Int, where condition: (Group) -> Bool) -> [Int] {
    (hosts[host].agent?.node.groups ?? []).filter(condition).compactMap { plan.position(of: $0.settings.name) }
  }

  /// An agent that has left ends.
  func exit(_ host: Int, _ incarnation: Int) {
    if hosts[host].isAsleep { return schedule(.exit(host: host, incarnation: incarnation), in: .milliseconds(10)) }
    guard let agent = hosts[host].agent, agent.incarnation == incarnation, agent.hasLeft else { return }
    note("the agent ends", of: host)
    hosts[host].kernel.forgetOperations(but: hosts[host].luck.chance(0.5))
    gone(host, .status(0), noticedIn: hosts[host].guardianLuck.span(.microseconds(100)...(.milliseconds(2))))
    if isCalm { schedule(.restart(host: host, incarnation: incarnation), in: .milliseconds(100)) }
  }

  private func gone(_ host: Int, _ end: End, noticedIn span: Duration) {
    // The table outlives a killed agent, until the next one starts.
    if hosts[host].agent?.hasLeft == true { hosts[host].forwarder.removeAll() }
    hosts[host].agent = nil
    endSpeaker(of: host)
    (hosts[host].end, hosts[host].hooksEnd) = (end, now)
    hosts[host].lastUnattended = now
    if hosts[host].guardian != nil {
      hosts[host].guardian?.inbox.append(.input(.closed))
      schedule(.guardian(host: host), in: span)
    }
    checks.promises.agentGone(host, self)
    judge.look(self)
  }

  // MARK: Power and sleep

  /// Takes a host's power: everything on it is gone at once.
  func powerOff(_ host: Int) {
    guard hosts[host].isPowered else { return }
    (hosts[host].isPowered, hosts[host].lastBootID) = (false, nil)
    hosts[host].heldAtPowerOff = groups(of: host, where: \.needsLease)
    (hosts[host].isAsleep, hosts[host].hooksEnd) = (false, now)
    hosts[host].clock.goOn(at: now)
    hosts[host].agent = nil
    hosts[host].kernel.powerOff()
    waitingClients.powerFails(on: host)
    hosts[host].forwarder.removeAll()
    hosts[host].guardian = nil
    endSpeaker(of: host)
    checks.promises.agentGone(host, self)
    look()
  }

  func powerOn(_ host: Int) {
    guard !hosts[host].isPowered else { return }
    hosts[host].isPowered = true
    // A host that is back before the takeover looks to its peers like an agent that has crashed.
    for group in hosts[host].heldAtPowerOff where answering(group: group).isEmpty {
      judge.deaths.note(at: GroupOnHost(host: host, group: group), hasSuccessor: false, now: now)
    }
  }

  /// The host sleeps: its clock goes on, and nothing else. Or it stands still, and its clock with it, as a virtual machine that is
  /// paused.
  func suspend(_ host: Int, for span: Duration, withClock: Bool = false) {
    guard hosts[host].isPowered, !hosts[host].isAsleep, hosts[host].agent?.isStopped == false else { return }
    hosts[host].sleepsUntil = now + span.nanoseconds
    if withClock {
      hosts[host].clock.skip(span.nanoseconds, at: now)
      hosts[host].frozenAt = now
    }
    pause(host, for: nil)
    hosts[host].isAsleep = true
    hosts[host].kernel.sleep(for: span.nanoseconds)
    schedule(.wakeUp(host: host, pause: hosts[host].agent?.pauses ?? 0), in: span)
    look()
  }

  func wakeUp(_ host: Int, _ pause: Int) {
    guard hosts[host].isAsleep else { return }
    hosts[host].isAsleep = false
    hosts[host].wokeAt = now
    // It may have been woken early.
    hosts[host].clock.goOn(at: now)
    hosts[host].kernel.sleep(for: min(now - hosts[host].sleepsUntil, 0))
    if hosts[host].agent?.pauses == pause { resume(host) }
    look()
  }

  // MARK: Links, services, addresses

  func setLink(_ interface: String, isUp: Bool, on host: Int) {
    guard hosts[host].linksDown.contains(interface) == isUp else { return }
    if isUp { hosts[host].linksDown.removeAll { $0 == interface } } else { hosts[host].linksDown.append(interface) }
    look()
    if !isUp { reportReach(of: host) }
    if hosts[host].agent?.interfaces.contains(interface) == true {
      give(.input(.link(interface: interface, isUp: isUp)), to: host)
    }
    reportReach(of: host)
  }

  /// An agent tells its node of the interfaces that a configuration brings, before that comes into force.
  func watchLinks(of settings: ClusterSettings, on host: Int) {
    guard let agent = hosts[host].agent else { return }
    let former = agent.interfaces
    agent.interfaces = Set(settings.groups.flatMap(\.virtualAddresses).map(\.interface))
    for interface in agent.interfaces.subtracting(former).sorted() {
      give(.input(.link(interface: interface, isUp: !hosts[host].linksDown.contains(interface))), to: host)
    }
  }

  func setOwnAddresses(_ areThere: Bool, _ host: Int) {
    hosts[host].hasAddresses = areThere
    reportReach(of: host)
  }

  /// Nobody outside the cluster has an address, but a host may not know its peers' answers from a stranger's.
  func askForOwners(of addresses: [VirtualAddress], _ group: WireID, _ host: Int) {
    guard hosts[host].lacksMACs, let incarnation = hosts[host].agent?.incarnation else { return }
    for address in addresses {
      for owner in answering(address) where owner != host {
        let claim = AddressConflict(address: address.address, owner: Plan.names[owner])
        schedule(
          .input(.addressClaimed(group: group, claim), host: host, incarnation: incarnation),
          in: .milliseconds(1)
        )
      }
    }
  }

  /// An agent hears whether anything can reach it, before it hears which interface has lost its carrier.
  func reportReach(of host: Int) {
    let isReachable = hosts[host].isReachable
    let interfaces = hosts[host].hasAddresses ? Set((0..<plan.paths).map { "eth\($0)" }) : []
    guard let agent = hosts[host].agent,
      agent.isReachable != isReachable || agent.ownInterfaces != interfaces
    else {
      return
    }
    (agent.isReachable, agent.ownInterfaces) = (isReachable, interfaces)
    give(.input(.reach(isReachable, through: interfaces)), to: host)
  }

  /// Kernels remove what nobody refreshes; a living agent hears of it.
  func expireAddresses() {
    for host in hosts.indices {
      for address in hosts[host].kernel.expire(at: now) {
        note("the lifetime of \(address) is over", of: host)
        addressGone(address, host)
      }
    }
  }

  func deleteAddress(of group: Int, on host: Int) {
    guard let address = addresses(of: group).first, hosts[host].kernel.has(address) else { return }
    hosts[host].kernel.remove([address])
    look()
    addressGone(address, host)
  }

  /// A living agent hears that an address is gone.
  func addressGone(_ address: VirtualAddress, _ host: Int) {
    guard let agent = hosts[host].agent else { return }
    for group in agent.node.settings.groups where group.virtualAddresses.contains(address) {
      let input = Input.addressesLost(group: WireID(name: group.name), [address])
      schedule(.input(input, host: host, incarnation: agent.incarnation), in: .microseconds(300))
    }
  }

  /// Probes and clients that hold a connection notice at once if the service has ended.
  func servicesChanged(on host: Int) {
    if hosts[host].service(of: 0, at: now) == .ill { waitingClients.serviceEnds(on: host) }
    for prober in (hosts[host].agent?.probers ?? []).joined() { prober.serviceChanged(self) }
  }

  /// The load on a host's service of the first group. The clients follow the VIP.
  func load(on host: Int) -> Command.Load {
    hosts[host].load != .normal && nextHop(of: 0) == host && answering(group: 0).contains(host)
      ? hosts[host].load : .normal
  }

  /// Each probe of a host comes to a result.
  func probe(_ host: Int, _ incarnation: Int) {
    guard let agent = hosts[host].agent, agent.incarnation == incarnation else { return }
    schedule(.probes(host: host, incarnation: incarnation), in: hosts[host].plan.probeInterval)
    guard !agent.isStopped else { return }
    for (index, group) in agent.node.settings.groups.enumerated() {
      for (position, probe) in group.probes.enumerated() {
        let id = WireID(name: group.name)
        let result: ProbeResult = ownResult(of: host, index, position)
        give(.input(.probe(group: id, name: probe.name, result: result)), to: host)
        guard probe.peers != nil else { continue }
        for other in hosts.indices where other != host {
          let service: Command.Service =
            hosts[other].services[index][position].seen[host] ?? hosts[other].service(position, of: index, at: now)
          let outcome =
            reaches(host, other)
            ? ask(service, of: other, index, position, for: host) : .timeout(.connecting)
          let found = ProbeResult(outcome: outcome)
          give(.input(.probe(group: id, name: probe.name, of: Plan.names[other], result: found)), to: host)
        }
      }
    }
  }

  /// Some probes of a host come to a result outside their schedule.
  func probeAfresh(_ names: [String], of id: WireID, _ host: Int) {
    guard let agent = hosts[host].agent, let index = agent.node.index(of: id) else { return }
    // Those come 25 times a second.
    if !plan.followsPrimary { note("\(name(of: id)): probes \(names.joined(separator: ", ")) afresh", of: host) }
    guard agent.probers.isEmpty else {
      for prober in agent.probers[index] where names.contains(prober.name) { prober.askAfresh(self) }
      return
    }
    for (position, probe) in agent.node.settings.groups[index].probes.enumerated() where names.contains(probe.name) {
      let input: Input = .probe(group: id, name: probe.name, result: ownResult(of: host, index, position))
      // A scheduled result must not overtake it: a real probe makes one attempt at a time, and the order of roles matters.
      schedule(
        .input(input, host: host, incarnation: agent.incarnation),
        in: plan.followsPrimary ? .zero : Self.freshProbeTime
      )
    }
  }

  /// A little longer than the millisecond that a success reports, whatever the host's clock does.
  static let freshProbeTime: Duration = .microseconds(1100)

  private func ownResult(of host: Int, _ group: Int, _ probe: Int) -> ProbeResult {
    databases.result(at: GroupOnHost(host: host, group: group), with: plan.evidence)
      ?? ProbeResult(outcome: ask(hosts[host].service(probe, of: group, at: now), of: host, group, probe, for: host))
  }

  /// What a host finds when it asks a service that is so.
  private func ask(
    _ state: Command.Service,
    of host: Int,
    _ group: Int,
    _ probe: Int,
    for asker: Int
  ) -> ProbeOutcome {
    let isHealthy =
      switch state {
      case .well: true
      case .ill, .hung, .erring: false
      case .erratic: hosts[asker].luck.chance(0.5)
      case .flapping: flap(&hosts[host].services[group][probe].run, &hosts[asker].luck)
      }
    return isHealthy ? .passed(.milliseconds(1)) : .refused
  }

  private func flap(_ run: inout (isHealthy: Bool, rest: Int), _ luck: inout Dice) -> Bool {
    run = run.rest > 0 ? (run.isHealthy, run.rest - 1) : (!run.isHealthy, luck.number(0...5))
    return run.isHealthy
  }

  /// Whether a host can ask something of another one by its first address; TCP gets through any weather.
  private func reaches(_ host: Int, _ other: Int) -> Bool {
    [host, other].allSatisfy { hosts[$0].isPowered && !hosts[$0].isAsleep && !hosts[$0].isDown(0) }
      && !network.isCut(DirectedPath(from: host, to: other, path: 0))
      && !network.isCut(DirectedPath(from: other, to: host, path: 0))
  }

  // MARK: The ledger

  func noteLoss(from: Int, to: Int, sentAt: Int64) {
    network.changeLedger(from: from, to: to) { ledger in
      if ledger.lastDelivered == nil { ledger.lastDelivered = sentAt }
      if ledger.losses == 0 { ledger.firstLost = sentAt }
      ledger.losses += 1
      ledger.totalLosses += 1
      ledger.lastLost = sentAt
    }
  }

  func noteDelivery(from: Int, to: Int) {
    let back = network.ledger(from: to, to: from).totalLosses
    let wasCut = checks.answers.isSilenced(from: from, to: to, self)
    let settling = wasCut ? checks.answers.settling(self) : 0
    network.changeLedger(from: from, to: to) { ledger in
      if wasCut { ledger.settlesAt = max(ledger.settlesAt, now + settling) }
      ledger.lastDelivered = now
      ledger.losses = 0
      ledger.lossesBack = back
    }
  }
}
