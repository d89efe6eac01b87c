// One node of the cluster: its sessions with the peers, its groups, and the heartbeats that tie them together.
//
// This is the seam. Whatever happens comes in through `handle` with a time; whatever is to be done comes out as
// effects, in order. There is no clock, no randomness and no I/O in here: the daemon and the simulator drive the
// same code. A timer that fires early, late or twice does no harm; firing late is itself a fact, and a telling one.
//
// Only a timer concludes anything from silence. Whoever drives a node hands in what has arrived before a timer that is
// due, so that an agent that was away reads its mail before it judges those who wrote it.

import Base
import Etcd

/// The pure whole of an agent.
package struct Node: Hashable, Codable, Sendable {
  /// What the operator decided.
  package internal(set) var settings: Settings
  /// What the configuration says. Until all nodes' configurations agree, the groups in force may have other addresses.
  var file: Settings
  /// What is known of the other nodes' groups.
  package internal(set) var agreement = Agreement()
  /// What follows from the settings and is asked for all the time.
  package private(set) var directory: Directory
  /// A random number that tells this incarnation of the agent from all others.
  package let bootID: UInt64
  /// The sessions with the peers, in the order of `Settings.peers`.
  package internal(set) var sessions: [PeerSession]
  /// The groups, in the order of the configuration.
  package internal(set) var groups: [Group]
  /// What holds for all groups together.
  var census: Census
  /// Groups that a reload removed.
  var removed: RemovedGroups
  /// The numbers of the last heartbeats to each node that was ever configured. One that a reload removes and another brings
  /// back would take the same numbers for replays.
  var lastNumbers: [WireID: UInt64] = [:]
  /// Whether the node is in maintenance.
  package internal(set) var maintenance: Maintenance
  /// Whether the agent has been in time.
  package internal(set) var health = LocalHealth()
  /// This node's right to answer for what it holds.
  package internal(set) var lease = Lease()
  /// The intervals that this node and the others live by.
  var intervals: Intervals
  /// Whether its own addresses are there.
  var reach: Reach
  /// Interfaces that have just lost their carrier, and until when that is taken for a moment's.
  var fadingLinks: [String: Instant] = [:]
  /// What keeps this host from serving addresses, also ones that no group has yet.
  var hindrances = Hindrances()
  /// When the next heartbeats are due.
  var schedule = HeartbeatSchedule()
  /// Its dealings with the voters, and with an arbiter outside of the cluster.
  var polling = Polling()
  var arbiterLease: ArbiterLease?
  var claims: [Claim] = []
  var arbiterStore: ArbiterStore?
  /// What the journal was told last.
  var notedDispute: ArbiterDispute?
  /// What the groups' pings of their VIPs share.
  var pings: PingBudget = PingBudget()
  /// Whether the agent is to end.
  var departure = Departure.none
  /// Heartbeats that were authentic and yet not for us, or not fresh.
  package internal(set) var rejected = Rejections()

  /// A node that has not started yet.
  ///
  /// - Parameter bootID: A random number other than 0, never used before.
  package init(settings: Settings, bootID: UInt64, memory: Memory = Memory(), at now: Instant) {
    (self.settings, file) = (settings, settings)
    self.bootID = bootID
    directory = Directory(settings, fingerprint: settings.fingerprint)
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
    census = Census(&groups, on: settings.here)
    self.groups = groups
    removed = RemovedGroups(terms: memory.terms)
    maintenance = memory.maintenance
    polling.voters = memory.voters
    intervals = Intervals(kept: memory.interval)
    reach = Reach(at: now)
  }

  /// Has these groups of the configuration in force from now on; sessions and groups are adapted by the caller.
  mutating func adopt(_ groups: [GroupSettings], under fingerprint: UInt64, _ turn: inout Turn) {
    let lifetime: AddressLifetime = addressLifetime
    settings = file
    settings.groups = groups
    directory = Directory(settings, fingerprint: fingerprint)
    refreshAddresses(given: lifetime, &turn)
  }

  /// Whether the agent is to end, and lets go of what it holds.
  package var isLeaving: Bool { departure != .none }
  /// Whether it has let go: its last effects end it, and it concludes nothing more.
  package var hasLeft: Bool { departure == .done }
  /// The time spans of the interval that this node lives by.
  package var timing: Timing { Timing(interval: intervals.change?.shortest ?? settings.interval) }
  /// Whether any group is on its way to another node or from there.
  package var isMoving: Bool { census.contains(.isMoving) }
  /// How long the kernel keeps an address that nobody refreshes.
  package var addressLifetime: AddressLifetime { directory.addressLifetime }
  /// The position of a group; nil when it is not configured (any more).
  package func index(of id: WireID) -> Int? { directory.groups[id] }

  /// When the next heartbeat is due; nil before the start.
  package var nextHeartbeat: Instant? { schedule.next }

  /// The addresses of each group that are here, as far as the node knows.
  package var held: [(group: WireID, addresses: [VirtualAddress])] {
    groups.compactMap { $0.isHolding ? ($0.id, $0.servable) : nil }
  }

  /// Whether this node and another, by its position, hear each other.
  package func isTwoWay(with node: Int) -> Bool { sessions.contains { $0.node == node && $0.isTwoWay } }

  /// When `handle(.timer)` is wanted at the latest; nil before the start and after the end. After a timer it lies ahead;
  /// after any other input it may have come.
  package var nextDeadline: Instant? {
    guard !hasLeft, var earliest = schedule.next else { return nil }
    // By index: a copy of each would cost more than the question, which is asked all the time.
    for index in sessions.indices { earliest = min(earliest, sessions[index].nextDeadline ?? earliest) }
    earliest = min(earliest, census.deadlines.earliest ?? earliest)
    earliest = min(earliest, maintenance.until ?? earliest, health.selfDoubtUntil ?? earliest)
    earliest = min(
      earliest,
      agreement.reviewAt ?? earliest,
      fadingLinks.values.min() ?? earliest,
      reach.lossCountsAt ?? earliest
    )
    if case .under(let deadline) = departure { earliest = min(earliest, deadline) }
    if lease.isRunning { earliest = min(earliest, lease.mandate ?? earliest, polling.askAt ?? earliest) }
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

  /// The same for several things that happened together, such as the kernel's answers for a thousand groups: the peers hear of
  /// all of them at once, and the kernel is asked once for what follows.
  package mutating func handle(
    _ inputs: [Input],
    at now: Instant,
    using generator: inout some RandomNumberGenerator
  ) -> [Effect] {
    guard !hasLeft else { return [] }
    var turn = Turn(at: now, under: lease)
    turn.outbox.pacer = polling.pacer
    turn.outbox.pings = pings
    defer { (polling.pacer, pings) = (turn.outbox.pacer, turn.outbox.pings) }
    noticeLateness(&turn)
    noticeLossOfMandate(&turn)
    for input in inputs { take(input, &turn, using: &generator) }
    // What the host is like is told before the start. Until then nothing is done, and the last incarnation's memory stays as it is.
    guard schedule.next != nil else { return turn.outbox.effects }
    health.lastTurn = now
    speakOnceClean(at: now)
    speakWhileReading(&turn, using: &generator)
    if !lease.isRunning { lengthenLease(&turn, using: &generator) }
    settleDispute(&turn)
    reportChanges(&turn)
    settleLease(&turn)
    agreeOnVoters(&turn)
    settleMandate(&turn)
    settleClaims(&turn)
    concludeDeparture(&turn)
    keepInterval(&turn)
    seal(&turn)
    return turn.outbox.effects
  }

  private mutating func take(_ input: Input, _ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    switch input {
    case .start: start(&turn)
    case .timer: passTime(&turn, using: &generator)
    case .heartbeat(let heartbeat): receive(heartbeat, &turn, using: &generator)
    case .advertisement(let id, let advertisement, let source, let own):
      update(id, &turn) { $0.hear(advertisement, from: source, to: own, $1, &$2) }
    case .routerFaults(let faults): setRouterFaults(faults, &turn)
    case .probe(let id, let name, let node, let result):
      guard let index = index(of: id),
        groups[index].record(result, ofProbe: name, on: node, at: turn.now, &turn.outbox)
      else { break }
      update([index], &turn)
    case .link(let interface, let isUp): setLink(interface, isUp: isUp, &turn)
    case .reach(let isThere, let interfaces): setReach(isThere, through: interfaces, &turn)
    case .barred(let bars):
      hindrances.bars = bars
      let changed = groups.indices.filter { groups[$0].setBars(bars, &turn.outbox) }
      update(changed, &turn)
    case .addressesChanged(let id, let operation, let failure):
      // What is opened now is to stay open.
      if failure == nil { lengthenLease(&turn, using: &generator) }
      update(id, &turn) { $0.addressesChanged(operation: operation, failure: failure, $1, &$2) }
      noteRemoval(of: id, operation: operation, at: turn.now)
    case .hookFinished(let id, let operation, let refusal):
      update(id, &turn) { $0.hookFinished(operation: operation, refusal: refusal, $1, &$2) }
    case .hookEnded(let id): update(id, &turn) { $0.hookEnded($1, &$2) }
    case .leaseLost(let loss): leaseLost(loss, &turn)
    case .addressesLost(let id, let addresses): update(id, &turn) { $0.repair(addresses, $1, &$2) }
    case .addressClaimed(let id, let claim): update(id, &turn) { $0.addressClaimed(claim, $1, &$2) }
    case .vipAnswered(let id, let answer): update(id, &turn) { $0.hear(answer, $1, &$2) }
    case .neighboursOutdated(let id): update(id, &turn) { group, context, _ in group.announceAnew(context) }
    case .arbiter(let news): for item in news { arbiterAnswered(item, &turn) }
    case .handover(let request, let id, let target): hand(id, over: target, request, &turn)
    case .maintenance(let on, let until): setMaintenance(on, until: until, &turn)
    case .reconfigure(let settings, let fingerprint): reconfigure(settings, under: fingerprint, &turn)
    case .leave: leave(&turn)
    }
  }

  private mutating func start(_ turn: inout Turn) {
    intervals.start(settings.interval, at: turn.now)
    let listeningTime = context(at: turn.now).listeningTime
    polling.muteUntil = turn.now + listeningTime
    reviewVoters()
    schedule.start(listeningFor: listeningTime, at: turn.now)
    updateAll(&turn) { $0.start($1, &$2) }
  }

  /// Speaks as soon as nothing of an earlier incarnation is left: until then that one is dying silently, and the peers wait
  /// for its lease to run out. Should the kernel refuse to clean up, the node speaks after a detection time all the same.
  private mutating func speakOnceClean(at now: Instant) {
    guard schedule.isMute, schedule.next != nil, !census.contains(.isCleaning) else { return }
    schedule.isMute = false
    schedule.next = now
  }

  /// Speaks when the time for that has come, though so much is there to read that the timer cannot fire. An agent that has been
  /// away first reads for a moment, if its lease lasts for that: somebody else may be master by now.
  private mutating func speakWhileReading(_ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    guard !schedule.isMute, let next = schedule.next, turn.now - next > Timing.draining else { return }
    if let end = health.drainingUntil, turn.now < end, lease.ends.map({ $0 - turn.now > Timing.draining * 2 }) ?? true {
      return
    }
    sendHeartbeat(&turn, using: &generator)
  }

  // MARK: Groups

  /// What groups are told of this node at one moment.
  package func context(at now: Instant) -> Context {
    var peers = Array(repeating: PeerStatus.none, count: settings.nodes.count)
    var suspects: [Int] = []
    for session in sessions {
      peers[session.node] = PeerStatus(session)
      if session.isSuspect { suspects.append(session.node) }
    }
    return Context(
      now: now,
      members: directory.members,
      peers: peers,
      timing: timing,
      formerLeaseEnds: intervals.former?.until,
      reachSince: reach.since,
      isCutOff: reach.isCutOff,
      ownInterfaces: reach.interfaces,
      fadingInterfaces: Set(fadingLinks.keys),
      startupDelay: settings.startupDelay,
      roundTrip: sessions.map(\.worstRoundTrip).max() ?? .zero,
      speakingTime: speakingTime,
      pacing: directory.pacing,
      leaseEnds: lease.ends ?? now,
      isGated: settings.isGated,
      kernelPatience: timing.kernelPatience(forAddresses: directory.addressCount),
      dampingTime: health.damping.time,
      isLeaving: isLeaving,
      isInMaintenance: maintenance.isOn,
      selfDoubtUntil: health.selfDoubtUntil,
      // What others have said of addresses is worked out before anything is taken over.
      drainingUntil: agreement.reviewAt.map { max($0, health.drainingUntil ?? $0) } ?? health.drainingUntil,
      contactUntil: sessions.compactMap(\.contactUntil).max(),
      ballot: ballot,
      pingsVIP: settings.pingsVIP && settings.isGated,
      suspects: suspects
    )
  }

  /// Changes one group's facts and lets it conclude; a group that is not configured any more is ignored.
  mutating func update(
    _ id: WireID,
    _ turn: inout Turn,
    _ change: (inout Group, Context, inout Outbox) -> Void
  ) {
    if let index = index(of: id) { update([index], &turn, change) }
  }

  /// Changes the facts of several groups and lets each conclude. Of thousands most do so in later turns, so that heartbeats are sent and
  /// read in between.
  mutating func update(
    _ indices: some Sequence<Int>,
    _ turn: inout Turn,
    _ change: (inout Group, Context, inout Outbox) -> Void = { _, _, _ in }
  ) {
    let context = context(at: turn.now)
    for (count, index) in indices.enumerated() {
      change(&groups[index], context, &turn.outbox)
      if count < Self.mostAtOnce {
        groups[index].evaluate(context, &turn.outbox)
      } else {
        groups[index].waitForTurn(context)
      }
      recount(index, &turn)
      if turn.outbox.isDirty {
        turn.changed.append(index)
        schedule.isOutdated = true
      }
      turn.outbox.isDirty = false
    }
  }

  mutating func updateAll(
    _ turn: inout Turn,
    _ change: (inout Group, Context, inout Outbox) -> Void = { _, _, _ in }
  ) {
    update(groups.indices, &turn, change)
  }
}
