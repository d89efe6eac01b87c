// Dispatches each of the node's effects to the part of the host that carries it out, and routes the results back.

import Base
import Control
import Election
import Journal
import NIOCore
import Probes
import Settings
import System

/// Carries out a serving node's effects on its host. Used on the heartbeat loop only.
final class HostEffects {
  let transport: HeartbeatTransport
  let network: HostNetwork
  private let neighbours: Neighbours
  private let pinger: VIPPinger
  let reception: ReceptionService
  let vipCheck: VIPCheck
  let publishedPorts: PublishedPortWatch
  private let routers: VirtualRouters
  let speaker: HostSpeaker
  let lease: HostLease
  let guardian: GuardianLink
  let connections = ConnectionService()
  let conntrack: ConntrackUpkeep
  private let holds: ClientHolds
  private let refusals: ClientHolds
  let drains: HostDrains
  let healthPorts: HealthPorts
  private let providers: HostProviders
  private let programs: HostPrograms
  /// The host's services, except `lease` and `network`. Those change the gate, so they are called explicitly in order.
  let parts: [any HostService]
  /// Nil until the probes run.
  var probes: ProbeRunner?
  /// The probes that the groups have asked to run again in this turn of the loop.
  private var freshProbes: [ProbeKey] = []
  private let kernel: Kernel
  private let services: Services
  private var obituaries = Obituaries()
  /// How long failovers and handovers to this node took.
  private(set) var latency = FailoverLatency()
  /// The lease expiry last sent to the guardian.
  private var beatUntil: Instant?

  init(
    transport: HeartbeatTransport,
    kernel: Kernel,
    lease: HostLease,
    guardian: GuardianLink,
    services: Services
  ) {
    self.transport = transport
    self.kernel = kernel
    self.lease = lease
    self.guardian = guardian
    self.services = services
    neighbours = Neighbours(kernel, services.journal)
    pinger = VIPPinger(kernel, services.journal)
    reception = ReceptionService(kernel)
    vipCheck = VIPCheck(kernel, pinger)
    publishedPorts = PublishedPortWatch(services.journal)
    routers = VirtualRouters(kernel, services.journal)
    speaker = HostSpeaker(guardian.program, services.journal)
    network = HostNetwork(kernel, lease, services.journal)
    conntrack = ConntrackUpkeep(kernel, services.journal)
    holds = ClientHolds(.holding, kernel, services.journal)
    refusals = ClientHolds(.refusing, kernel, services.journal)
    drains = HostDrains(kernel, connections, services.journal)
    healthPorts = HealthPorts(services.journal)
    providers = HostProviders(kernel, connections, services.journal, hookLoop: services.hookLoop)
    programs = HostPrograms(services.journal)
    parts = [
      programs, neighbours, pinger, holds, refusals, drains, routers, speaker, healthPorts, providers, conntrack,
      vipCheck, publishedPorts,
    ]
    network.observers = parts
  }

  func carryOut(_ effect: Effect, for driver: NodeDriver) -> LeaseLoss? {
    defer { connections.follow(effect) }
    defer { conntrack.follow(effect, on: driver.eventLoop) }
    defer { providers.follow(effect, for: driver) }
    defer { skipStaleHooks(after: effect, for: driver) }
    switch effect {
    // These are handled elsewhere: `limit` by the runner, `answer` by the driver, and the rest by `NodeEffects`.
    case .limit, .answer, .send, .keepTerm, .keepOwner, .keepRole, .keepHandoverOnly, .keepInterval, .keepVoters,
      .keepFiles, .keepMaintenance, .keepSharedFailures:
      break
    case .keepSockets(let group, let isOn): drains.keepSockets(of: group, isOn)
    case .allowAddresses(let until): kernel.deadline = until
    case .beat(let until, let isHolding): return beat(until: until, isHolding: isHolding, for: driver)
    case .beginLease(let kind, let until): return lease.begin(kind, until: until)
    case .renewLease(let kind, let until): return lease.renew(kind, until: until)
    case .openGate(let addresses, let until): return lease.open(addresses, until: until)
    case .retimeGate(let timing): return lease.retime(timing, until: driver.leaseEnds)
    case .closeGate(let addresses): lease.close(addresses)
    case .drainGate(let addresses, _): return lease.drain(addresses)
    case .drainAddresses(let group, let operation, let addresses):
      stopAnnouncing(addresses, of: group)
      drains.begin(addresses, (group, operation), for: driver)
    case .countConnections(let group, let operation, let addresses):
      drains.count(addresses, (group, operation), for: driver)
    case .findClients(let group, let operation, let vips): findClients(on: vips, of: group, operation, for: driver)
    case .answerTransitProbes(let addresses, let delay): drains.answerTransitProbes(for: addresses, after: delay)
    case .forward(let group, let operation, let forwarding):
      drains.forward(forwarding, (group, operation), ports: pinger.ports, for: driver)
    case .countFrames(let interfaces, let anywhere): reception.count(on: interfaces, andAnywhere: anywhere, for: driver)
    case .askLinks(let questions): network.linkChecks.ask(questions, neighbours.conflicts, for: driver)
    case .stopForwarding(let group): drains.forwarder.stop(group)
    case .holdClients(let addresses, let time): holds.hold(addresses, for: time)
    case .refuseClients(let addresses, let time): refuseClients(of: addresses, for: time, driver)
    case .advertise(let group, let advertisement): routers.send(advertisement, for: group)
    case .obituary(let heartbeat, let peer):
      obituaries.keep(transport.encode(heartbeat, among: driver.peers), for: heartbeat, to: peer, driver.settings)
    case .addAddresses(let group, let operation, let addresses): add(addresses, to: group, operation, for: driver)
    case .removeAddresses(let group, let operation, let addresses):
      stopAnnouncing(addresses, of: group)
      network.change(addresses, present: false, (group, operation), for: driver)
      drains.end(addresses)
    case .refreshAddresses(let addresses): network.refresh(addresses, for: driver)
    case .announce(let group, let addresses, let isFirst):
      announce(addresses, of: group, isFirst: isFirst, for: driver)
    case .announceRoutes(let group, let addresses, let term, let isPrepended):
      latency.noteAnnouncement(of: group, at: BootClock.now)
      speaker.announce(addresses, of: group, term: term, isPrepended: isPrepended, for: driver)
    case .withdrawRoutes(let addresses): speaker.withdraw(addresses)
    case .claimVotes(let claims): services.arbiter.claim(claims)
    case .askForOwners(let group, let addresses): neighbours.ask(about: addresses, of: group, for: driver)
    case .pingVIPs(let group, let addresses, let time, let since):
      pinger.ping(addresses, of: group, askedAt: time, echoSince: since, for: driver)
    case .probeAfresh(let group, let names): probeAfresh(names, of: group, for: driver)
    case .notifyHook(let group, let transition): services.hooks.notify(group, transition)
    case .runHook(let group, let operation, let hook, let transition):
      services.hooks.run(hook, group, operation, transition) { [bound = driver.bound] refusal in
        bound.execute { $0.handle(.hookFinished(group: group, operation: operation, refusal: refusal)) }
      }
    case .cancelHook(let group, let operation): services.hooks.cancel(group, operation)
    case .journal(let event):
      latency.note(event, at: BootClock.now, lastHeard: driver.lastHeard, removalTime: driver.removalTime)
    case .left:
      programs.stop()
      publishedPorts.stop()
      lease.leave(isClean: network.present.isEmpty)
    }
    return nil
  }

  private func add(_ addresses: [VirtualAddress], to group: WireID, _ operation: UInt64, for driver: NodeDriver) {
    drains.end(addresses)
    guard driver.servesInPortions(group) else {
      return network.change(addresses, present: true, (group, operation), for: driver)
    }
    network.change(addresses, present: true, (group, operation), for: driver) { [neighbours] portion in
      neighbours.announce(arriving: portion, of: group, for: driver)
    }
  }

  private func announce(_ addresses: [VirtualAddress], of group: WireID, isFirst: Bool, for driver: NodeDriver) {
    neighbours.announce(addresses, of: group, isFirst: isFirst, for: driver)
    guard addresses.count > AnnouncementQueue.slotSize else {
      return latency.noteAnnouncement(of: group, at: BootClock.now)
    }
    // The kernel's thread gets to this after the last of the frames.
    let bound = NIOLoopBound(self, eventLoop: driver.eventLoop)
    kernel.perform { bound.execute { $0.latency.noteAnnouncement(of: group, at: BootClock.now) } }
  }

  private func refuseClients(of addresses: [VirtualAddress], for time: Duration?, _ driver: NodeDriver) {
    refusals.hold(addresses, for: time)
    // The gate closes next, and would drop the SYNs that arrive before the refusal is in force.
    if time != nil { refusals.awaitFilter(interval: driver.settings.interval) }
  }

  private func findClients(on vips: [VirtualAddress], of group: WireID, _ operation: UInt64, for driver: NodeDriver) {
    connections.findClients(on: Set(vips.map(\.address))) { [bound = driver.bound] found in
      bound.execute { $0.handle(.clientsFound(group: group, operation: operation, found)) }
    }
  }

  func readPending(into driver: NodeDriver) {
    routers.readPending()
    pinger.readPending(into: driver)
  }

  func start(on host: OpenedHost, for driver: NodeDriver) {
    let bound = driver.bound
    services.hooks.watchEnds { group in bound.execute { $0.handle(.hookEnded(group: group)) } }
    services.hooks.watchProgress { group, progress in bound.execute { $0.handle(.hookProgress(group: group, progress)) }
    }
    services.hooks.watchFailures { group, hooks in
      bound.execute { $0.handle(.host(.failedHooks(group: group, hooks))) }
    }
    transport.connections = connections
    connections.start(NodeView(driver, transport), kernel, services.journal)
    for part in parts { part.start(on: host, for: driver) }
    network.configure(driver.settings)
    network.take(links: host.links, addresses: host.addresses, for: driver)
  }

  private func beat(until: Instant, isHolding: Bool, for driver: NodeDriver) -> LeaseLoss? {
    speaker.renew(until: until, for: driver)
    // The guardian's deadline is one kernel tick after the lease ends, when the kernel has closed the gate too.
    guardian.beat(
      holds: isHolding,
      due: until + Timing.kernelTick,
      obituaries: obituaries.all + routers.obituaries(of: driver)
    )
    // The gate is checked only when the lease's end has moved, which happens once after each heartbeat.
    defer { beatUntil = until }
    return until == beatUntil ? nil : lease.look(due: until)
  }

  /// Dequeues pending `master` hooks once this node has given up a group. The next state's hook cannot trigger that,
  /// since it may not exist or may wait for a drain.
  ///
  /// With `run-hooks: when-final` they stay until that hook is due, because a master that is back from a hiccup does not
  /// queue its hook again.
  private func skipStaleHooks(after effect: Effect, for driver: NodeDriver) {
    switch effect {
    case .journal(.group(let group, .transition(.master, _, _, _))):
      let id = WireID(name: group)
      if driver.settings(of: id)?.runHooks != .whenFinal { services.hooks.skipMasterHooks(of: id) }
    case .notifyHook(let group, let transition) where transition.from == .master && transition.to != .master:
      services.hooks.skipMasterHooks(of: group)
    // A group that a reload removes ends without a transition.
    case .removeAddresses(let group, _, _) where driver.settings(of: group) == nil:
      services.hooks.skipMasterHooks(of: group)
    default: break
    }
  }

  private func stopAnnouncing(_ addresses: [VirtualAddress], of group: WireID) {
    neighbours.forget(addresses, of: group)
    network.linkChecks.noteDeparture()
  }

  /// The requests of one turn are passed on together, so that groups with the same probe share the attempt.
  private func probeAfresh(_ names: [String], of id: WireID, for driver: NodeDriver) {
    guard let group: String = driver.settings(of: id)?.name else { return }
    if freshProbes.isEmpty {
      driver.eventLoop.assumeIsolated().execute { [self] in
        probes?.askAfresh(freshProbes)
        freshProbes = []
      }
    }
    freshProbes += names.map { ProbeKey(group: group, probe: $0) }
  }

  /// Passes a configuration to the host's services before the node applies it.
  func reconfigure(_ settings: ClusterSettings) {
    for part in parts { part.configure(settings) }
    // Peers and paths may have changed. The next heartbeats produce new death notices.
    obituaries.removeAll()
  }
}
