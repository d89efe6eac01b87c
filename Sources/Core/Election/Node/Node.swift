// One node of the cluster: its sessions with the peers, its groups, and the heartbeats that tie them together.
//
// This is the seam. Whatever happens comes in through `handle` with a time; whatever is to be done comes out as
// effects, in order. There is no clock, no randomness and no I/O in here: the daemon and the simulator drive the
// same code. A timer that fires early, late or twice does no harm; firing late is itself a fact, and a telling one.
//
// Only a timer concludes anything from silence. The caller must deliver received datagrams before a due timer, so that
// a stalled agent reads its peers' heartbeats before it declares them dead.

import Base
import Health
import Heartbeats
import Settings

/// The agent's state machine, without I/O.
package struct Node: Hashable, Codable, Sendable {
  /// The settings in force. Until all nodes' configurations agree, groups may have other addresses than in the file.
  package internal(set) var settings: ClusterSettings
  package private(set) var settingsIndex: SettingsIndex
  package internal(set) var reconciliation: ConfigReconciliation
  /// A random number that tells this incarnation of the agent from all others.
  package let bootID: UInt64
  /// The sessions with the peers, in the order of `ClusterSettings.peers`.
  package internal(set) var sessions: [PeerSession]
  /// The groups, in the order of the configuration.
  package internal(set) var groups: [Group]
  var counters: GroupCounters
  var removed: Removed
  package internal(set) var maintenance: Maintenance
  package internal(set) var health = LocalHealth()
  package internal(set) var lease = Lease()
  var links: HostLinks
  var host = HostFacts()
  var hooks = HookActivity()
  /// The anycast groups whose real servers all have a verdict.
  private(set) var probedGroups: Set<WireID> = []
  var schedule: HeartbeatSchedule
  var quorumState: QuorumState
  var budgets = Budgets()
  var shutdown: Shutdown = .none
  /// Heartbeats that were authentic and yet not for us, or not fresh.
  package internal(set) var rejected = Rejections()

  /// A node that has not started yet.
  ///
  /// - Parameter bootID: A random number other than 0, never used before.
  package init(settings: ClusterSettings, bootID: UInt64, memory: Memory = Memory(), at now: Instant) {
    self.settings = settings
    reconciliation = ConfigReconciliation(file: settings)
    self.bootID = bootID
    settingsIndex = SettingsIndex(settings, fingerprint: settings.fingerprint)
    sessions = settings.peers.map { PeerSession(with: $0, settings) }
    var groups = settings.groups.map { group in
      Group(
        settings: group,
        nodes: settings.nodes.count,
        peers: settings.peers(in: group),
        term: memory.terms[WireID(name: group.name)] ?? 0,
        at: now
      )
    }
    for index in groups.indices { groups[index].remember(memory.of(groups[index].id)) }
    counters = GroupCounters(&groups, on: settings.here)
    self.groups = groups
    removed = Removed(terms: memory.terms)
    maintenance = memory.maintenance
    quorumState = QuorumState(voters: memory.voters)
    schedule = HeartbeatSchedule(settings.timing.interval, kept: memory.interval)
    links = HostLinks(at: now)
  }

  /// Has these groups of the configuration in force from now on; sessions and groups are adapted by the caller.
  mutating func adopt(_ groups: [GroupSettings], under fingerprint: UInt64, _ turn: inout Turn) {
    let lifetime: AddressLifetime = addressLifetime
    settings = reconciliation.file
    settings.groups = groups
    settingsIndex = SettingsIndex(settings, fingerprint: fingerprint)
    refreshAddresses(given: lifetime, &turn)
  }

  /// Whether the agent is to end, and lets go of what it holds.
  package var isLeaving: Bool { shutdown != .none }
  /// Whether it has let go: its last effects end it, and it concludes nothing more.
  package var hasLeft: Bool { shutdown == .done }
  /// When a stop is over at the latest; nil unless one is under way.
  package var stopDeadline: Instant? { if case .under(let deadline, _) = shutdown { deadline } else { nil } }
  /// The time spans of the configured timeout, or of a shorter one that is still in force.
  package var timing: Timing { Timing(interval: min(schedule.intervals.own.leased, settings.timing.interval)) }
  /// Whether any group is on its way to another node or from there.
  package var isMoving: Bool { counters.contains(.isMoving) }
  package var addressLifetime: AddressLifetime {
    let interval: Duration = max(schedule.intervals.own.leased, settings.timing.interval)
    return AddressLifetime(interval: interval, isGated: settings.isGated, addresses: settingsIndex.addressCount)
  }
  /// The position of a group; nil when it is not configured (any more).
  package func index(of id: WireID) -> Int? { settingsIndex.groups[id] }

  /// When the next heartbeat is due; nil before the start.
  package var nextHeartbeat: Instant? { schedule.next }

  /// The addresses of each group that are here, as far as the node knows.
  package var held: [(group: WireID, addresses: [VirtualAddress])] {
    groups.compactMap { $0.isHolding ? ($0.id, $0.servable) : nil }
  }

  /// The addresses of each group that are here for a drain.
  package var draining: [(group: WireID, addresses: [VirtualAddress])] {
    groups.compactMap { $0.isDraining ? ($0.id, $0.drained) : nil }
  }

  /// Whether this node and another, by its position, hear each other.
  package func isTwoWay(with node: Int) -> Bool { sessions.contains { $0.node == node && $0.isTwoWay } }

  /// When `handle(.timer)` is wanted at the latest; nil before the start and after the end. After a timer it lies
  /// ahead; after any other input it may have come.
  package var nextDeadline: Instant? {
    guard !hasLeft, var earliest = schedule.next else { return nil }
    // By index: a copy of each would cost more than the question, which is asked all the time.
    for index in sessions.indices { earliest = min(earliest, sessions[index].nextDeadline ?? earliest) }
    earliest = min(earliest, counters.deadlines.earliest ?? earliest)
    earliest = min(earliest, maintenance.until ?? earliest, health.holdDownUntil ?? earliest)
    earliest = min(earliest, reconciliation.reviewAt ?? earliest, links.nextDeadline ?? earliest)
    earliest = min(earliest, stopDeadline ?? earliest)
    if lease.isRunning { earliest = min(earliest, lease.quorumEnds ?? earliest, quorumState.askAt ?? earliest) }
    return earliest
  }

  // MARK: One turn

  /// Takes in what happened and says what is to be done, in order.
  package mutating func handle(
    _ input: Input,
    at now: Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Effect] {
    handle([input], at: now, using: &generator)
  }

  /// The same for several things that happened together, such as the kernel's answers for a thousand groups: the peers
  /// hear of all of them at once, and the kernel is asked once for what follows.
  package mutating func handle(
    _ inputs: [Input],
    at now: Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Effect] {
    guard !hasLeft else { return [] }
    var turn = Turn(at: now, under: lease)
    (turn.outbox.pacer, turn.outbox.pings) = (budgets.moves, budgets.pings)
    defer { budgets = Budgets(moves: turn.outbox.pacer, pings: turn.outbox.pings) }
    noticeLateness(&turn)
    noticeLossOfQuorumLease(&turn)
    for input in inputs { take(input, &turn, using: &generator) }
    // Host facts arrive before the start. Until then nothing is done, and the last incarnation's memory stays as it is.
    guard schedule.next != nil else { return turn.outbox.effects }
    health.lastTurn = now
    speakOnceClean(at: now)
    speakWhileReading(&turn, using: &generator)
    if !lease.isRunning { lengthenLease(&turn, using: &generator) }
    reviewDispute(&turn)
    reportChanges(&turn)
    reviewLease(&turn)
    openGatesEarly(&turn)
    agreeOnVoters(&turn)
    reviewQuorumLease(&turn)
    reviewClaims(&turn)
    reviewShutdown(&turn)
    reviewStandstill(&turn)
    if !hasLeft { reviewTimeout(&turn) }
    keepInterval(&turn)
    seal(&turn)
    if let violation { turn.outbox.journal(.defect(violation)) }
    return turn.outbox.effects
  }

  /// The first invariant that does not hold at the end of a turn; nil when all do. `Group.violation` has those of each
  /// group.
  private var violation: String? {
    if groups.count != settings.groups.count { return "the groups are not those of the settings" }
    if sessions.count != settings.nodes.count - 1 { return "the sessions are not those of the settings" }
    if counters.contains(.needsLease), !lease.isRunning, !counters.contains(.isMoving) {
      return "a group is held without a lease"
    }
    if lease.isRunning, lease.ends == nil { return "the lease has no end" }
    if counters.contains(.needsQuorumLease), lease.quorumEnds == nil, lease.isRunning, !counters.contains(.isMoving) {
      return "a group that needs a majority is held without a quorum lease"
    }
    return nil
  }

  private mutating func take(_ input: Input, _ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    switch input {
    case .start: start(&turn)
    case .timer: passTime(&turn, using: &generator)
    case .heartbeat(let heartbeat): receive(heartbeat, &turn, using: &generator)
    case .advertisement(let id, let advertisement, let source, let own):
      update(id, &turn) { $0.hear(advertisement, from: source, to: own, &$1) }
    case .routerFaults(let faults): setRouterFaults(faults, &turn)
    case .probe(let id, let name, let node, let result): note(result, ofProbe: name, in: id, on: node, &turn)
    case .link(let interface, let isUp): setLink(interface, isUp: isUp, &turn)
    case .reach(let isThere, let interfaces): setReach(isThere, through: interfaces, &turn)
    case .addressFaults(let addressFaults):
      setAddressFaults(addressFaults, &turn)
    case .addressesChanged(let id, let operation, let failure):
      // The gate that opens now must stay open.
      if failure == nil { lengthenLease(&turn, using: &generator) }
      update(id, &turn) { $0.addressesChanged(operation: operation, failure: failure, &$1) }
      if removed.noteRemoval(of: id, operation: operation) { repeatSoon(at: turn.now) }
    case .hookFinished(let id, let operation, let refusal):
      update(id, &turn) { $0.hookFinished(operation: operation, refusal: refusal, &$1) }
    case .hookEnded(let id): update(id, &turn) { $0.hookEnded(&$1) }
    case .hookProgress(let id, let progress): note(progress, ofHookOf: id, &turn)
    case .leaseLost(let loss): leaseLost(loss, &turn)
    case .addressesLost(let id, let addresses): update(id, &turn) { $0.repair(addresses, &$1) }
    case .addressClaimed(let id, let claim): update(id, &turn) { $0.addressClaimed(claim, &$1) }
    case .vipAnswered(let id, let answer): update(id, &turn) { $0.hear(answer, &$1) }
    case .neighboursOutdated(let id): update(id, &turn) { group, pass in group.announceAnew(pass.context) }
    case .arbiter(let news): for item in news { arbiterAnswered(item, &turn) }
    case .sendEmpty(let node): sendEmpty(to: node, &turn)
    case .handover(let request, let id, let target, let isForced):
      hand(id, over: target, request, isForced: isForced, &turn)
    case .endManualHandover(let id): update(id, &turn) { $0.setLasting(nil, &$1) }
    case .drill(let end): health.noteDrill(until: end, at: turn.now)
    case .framesCounted(let count): for index in sessions.indices { sessions[index].traffic.counted(count) }
    case .maintenance(let on, let until): setMaintenance(on, until: until, &turn)
    case .reconfigure(let settings, let fingerprint): reconfigure(settings, under: fingerprint, &turn)
    case .host(let news):
      guard host.take(news), !schedule.isMute else { break }
      repeatSoon(at: turn.now)
      if let id = news.group, schedule.next != nil { update(id, &turn) { $1.tellPeers() } }
    case .serversProbed(let probed):
      let new: Set<WireID> = probed.subtracting(exchange(&probedGroups, with: probed))
      update(new.compactMap(index).sorted(), &turn)
    case .leave: leave(isHurried: false, &turn)
    case .leaveNow: leave(isHurried: true, &turn)
    case .hardwareAddresses(let all): links.hardwareAddresses = all
    case .bgpSessions(let families, let silent, let count): setBGPSessions(families, silent: silent, count, &turn)
    case .forwardingChanged(let id, let operation, let failure):
      update(id, &turn) { $0.forwardingChanged(operation: operation, failure: failure, &$1) }
    case .forwardingLost(let id, let cause):
      update(id, &turn) { $0.forwardingChanged(operation: nil, failure: cause, &$1) }
    case .connectionsCounted(let id, let operation, let count):
      update(id, &turn) { group, pass in group.delivery.counted(count, operation: operation, at: pass.now) }
    }
  }

  private mutating func start(_ turn: inout Turn) {
    schedule.intervals.start(settings.timing.interval, at: turn.now)
    let listeningTime = context(at: turn.now).listeningTime
    quorumState.muteUntil = turn.now + listeningTime
    quorumState.reviewVoters(settingsIndex.members)
    schedule.start(listeningFor: listeningTime, at: turn.now)
    updateAll(&turn) { $0.start(&$1) }
  }

  /// Speaks as soon as nothing of an earlier incarnation is left: until then that one is dying silently, and the peers
  /// wait for its lease to run out. Should the kernel refuse to clean up, the node speaks after a detection time all
  /// the same.
  private mutating func speakOnceClean(at now: Instant) {
    guard schedule.isMute, schedule.next != nil, !counters.contains(.isCleaning) else { return }
    schedule.isMute = false
    schedule.next = now
  }

  /// Sends a heartbeat that is due, though so much is there to read that the timer cannot fire. An agent that has been
  /// away first reads for a moment, if its lease lasts for that: another node may be master by now.
  private mutating func speakWhileReading(_ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    guard !schedule.isMute, let next = schedule.next, turn.now - next > Timing.catchUp else { return }
    if let end = health.catchUpUntil, turn.now < end, lease.ends.map({ $0 - turn.now > Timing.catchUp * 2 }) ?? true {
      return
    }
    sendHeartbeat(&turn, using: &generator)
  }
}
