// One node of the cluster: its sessions with the peers, its groups, and the heartbeats that tie them together.
//
// This is the boundary between logic and I/O. Every event enters through `handle` with a time, and every action comes
// out as an ordered list of effects. The node has no clock, randomness or I/O of its own, so the daemon and the
// simulator drive the same code. A timer that fires early, late or twice does no harm, and a late one tells the node
// that it stalled.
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
  /// Whether any peer has been heard since the start, even one that a reload has removed since.
  package internal(set) var hasHeardPeer: Bool = false
  /// The groups, in the order of the configuration.
  package internal(set) var groups: [Group]
  var counters: GroupCounters
  var files: FileComparison
  var removed: Removed
  package internal(set) var maintenance: Maintenance
  package internal(set) var health = LocalHealth()
  package internal(set) var lease = Lease()
  var links: HostLinks
  var watches = LinkWatches()
  var host = HostFacts()
  var hooks = HookActivity()
  /// The anycast groups whose real servers all have a verdict.
  private(set) var probedGroups: Set<WireID> = []
  var schedule: HeartbeatSchedule
  var quorumState: QuorumState
  var budgets = Budgets()
  var shutdown: Shutdown = .none
  /// Counts of authentic heartbeats that were rejected as misaddressed or not fresh.
  package internal(set) var rejected = Rejections()
  private var inPlace = InPlace()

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
    files = FileComparison(memory.files, startingWith: settingsIndex.fingerprint, peers: settings.peerIDs)
    removed = Removed(terms: memory.terms)
    maintenance = memory.maintenance
    quorumState = QuorumState(voters: memory.voters)
    schedule = HeartbeatSchedule(settings.timing.interval, kept: memory.interval)
    links = HostLinks(at: now)
  }

  /// Puts the configuration file into effect with the given groups. The caller must update the sessions and group
  /// states.
  mutating func adopt(_ groups: [GroupSettings], under fingerprint: UInt64, _ turn: inout Turn) {
    let lifetime: AddressLifetime = addressLifetime
    settings = reconciliation.file
    settings.groups = groups
    settingsIndex = SettingsIndex(settings, fingerprint: fingerprint)
    refreshAddresses(given: lifetime, &turn)
  }

  /// Whether the agent is shutting down or has finished doing so.
  package var isLeaving: Bool { shutdown != .none }
  /// Whether the shutdown is complete. The node then ignores all inputs, and its last effects end the agent.
  package var hasLeft: Bool { shutdown == .done }
  /// The deadline of the shutdown in progress; nil if none is in progress.
  package var stopDeadline: Instant? { if case .under(let deadline, _) = shutdown { deadline } else { nil } }
  /// The time spans of the configured timeout, or of a shorter one that is still in force.
  package var timing: Timing { Timing(interval: min(schedule.intervals.own.leased, settings.timing.interval)) }
  /// Whether any group is moving to or from this node.
  package var isMoving: Bool { counters.contains(.isMoving) }
  package var addressLifetime: AddressLifetime {
    let interval: Duration = max(schedule.intervals.own.leased, settings.timing.interval)
    return AddressLifetime(interval: interval, isGated: settings.isGated, addresses: settingsIndex.addressCount)
  }
  /// The position of a group; nil when it is not configured (any more).
  package func index(of id: WireID) -> Int? { settingsIndex.groups[id] }

  /// When the next heartbeat is due; nil before the start.
  package var nextHeartbeat: Instant? { schedule.next }

  /// The VIPs that this node believes to be on its host, for each group that it holds.
  package var held: [(group: WireID, addresses: [VirtualAddress])] {
    groups.compactMap { $0.isHolding ? ($0.id, $0.servable) : nil }
  }

  /// The VIPs that stay on this host for each group that is draining.
  package var draining: [(group: WireID, addresses: [VirtualAddress])] {
    groups.compactMap { $0.isDraining ? ($0.id, $0.drained) : nil }
  }

  /// Whether this node and the peer at index `node` hear each other.
  package func isTwoWay(with node: Int) -> Bool { sessions.contains { $0.node == node && $0.isTwoWay } }

  /// The latest time at which to call `handle(.timer)`; nil before the start and after shutdown. After a timer input
  /// the deadline is in the future, but after any other input it may already be due.
  package var nextDeadline: Instant? {
    guard !hasLeft, var earliest = schedule.next else { return nil }
    // The loop uses indices because copying each session would dominate the cost of this frequently read property.
    for index in sessions.indices { earliest = min(earliest, sessions[index].nextDeadline ?? earliest) }
    earliest = min(earliest, counters.deadlines.earliest ?? earliest)
    earliest = min(earliest, maintenance.until ?? earliest, health.holdDownUntil ?? earliest)
    earliest = min(earliest, reconciliation.reviewAt ?? earliest, links.nextDeadline ?? earliest)
    earliest = min(earliest, stopDeadline ?? earliest, watches.nextDeadline ?? earliest)
    if lease.isRunning { earliest = min(earliest, lease.quorumEnds ?? earliest, quorumState.askAt ?? earliest) }
    return earliest
  }

  // MARK: One turn

  /// Processes one input, and returns the effects to perform, in order.
  package mutating func handle(
    _ input: Input,
    at now: Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Effect] {
    handle([input], at: now, using: &generator)
  }

  /// Processes several inputs in one turn, such as the kernel's answers for a thousand groups, and returns the effects.
  /// The peers then get one report, and the resulting kernel requests are batched.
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
    // Facts about the host arrive before `.start`. Until then the node takes no action and leaves its saved state
    // alone.
    guard schedule.next != nil else { return turn.outbox.effects }
    health.lastTurn = now
    speakOnceClean(at: now)
    speakWhileReading(&turn, using: &generator)
    if !lease.isRunning { lengthenLease(&turn, using: &generator) }
    reviewDispute(&turn)
    reportChanges(&turn)
    reviewLease(&turn)
    agreeOnVoters(&turn)
    reviewQuorumLease(&turn)
    openGatesEarly(&turn)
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
    case .addressFaults(let faults): setAddressFaults(faults, &turn)
    case .bypassedLinks(let interfaces): setBypassedLinks(interfaces, &turn)
    case .linksAnswered(let answers): linksAnswered(answers, &turn)
    case .addressesChanged(let id, let operation, let failure):
      // A nearly expired lease is renewed first, so that the gate does not close right after it opens for the new VIPs.
      if failure == nil { lengthenLease(&turn, using: &generator) }
      update(id, &turn) { $0.addressesChanged(operation: operation, failure: failure, &$1) }
      if removed.noteRemoval(of: id, operation: operation) { repeatSoon(at: turn.now) }
    case .addressProgress(let id, let progress): update(id, &turn) { $0.note(progress, &$1) }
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
    case .endManualHandover(let id): update(id, &turn) { $0.endManualHandover(&$1) }
    case .drill(let end): noteDrill(until: end, &turn)
    case .framesCounted(let count, let all): noteFrames(count, anywhere: all, at: turn.now)
    case .intervalKept: noteKeptInterval(&turn)
    case .maintenance(let on, let until): setMaintenance(on, until: until, &turn)
    case .reconfigure(let settings, let fingerprint): reconfigure(settings, under: fingerprint, &turn)
    case .host(let news):
      guard host.note(news) == .changed, !schedule.isMute else { break }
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
    case .clientsFound(let id, let operation, let found):
      update(id, &turn) { $0.probes.following.evidence.hear(hasClients: found, operation: operation, at: $1.now) }
    }
  }

  private mutating func start(_ turn: inout Turn) {
    schedule.intervals.start(settings.timing.interval, at: turn.now)
    let listeningTime = context(at: turn.now).listeningTime
    quorumState.muteUntil = turn.now + listeningTime
    quorumState.reviewVoters(settingsIndex.members)
    schedule.start(listeningFor: listeningTime, at: turn.now)
    updateAll(&turn) { $0.start(&$1) }
    turn.outbox.effects.append(.keepFiles(files.history))
    if files.history.outdated != nil { reviewAssignment(&turn) }
  }

  /// Starts sending heartbeats once the VIPs left by the agent's previous run are removed. Until then the node is
  /// silent, so its peers wait for the old lease to expire. If the kernel refuses the cleanup, the node starts sending
  /// after one detection time anyway.
  private mutating func speakOnceClean(at now: Instant) {
    guard schedule.isMute, schedule.next != nil, !counters.contains(.isCleaning) else { return }
    schedule.isMute = false
    schedule.next = now
  }

  /// Sends an overdue heartbeat when a flood of input keeps the timer from firing. An agent that has stalled first
  /// reads queued heartbeats for a moment, if its lease lasts that long, because another node may have become master.
  private mutating func speakWhileReading(_ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    guard !schedule.isMute, let next = schedule.next, turn.now - next > Timing.catchUp else { return }
    if let end = health.catchUpUntil, turn.now < end, lease.ends.map({ $0 - turn.now > Timing.catchUp * 2 }) ?? true {
      return
    }
    sendHeartbeat(&turn, using: &generator)
  }
}
