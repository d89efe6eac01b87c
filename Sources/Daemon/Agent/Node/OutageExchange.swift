// Copies outages to all nodes' journals, with the same figures, by way of heartbeats. Nothing is acknowledged: each
// outage is sent several times to a peer that hears us, and is kept for a peer that does not.

import Base
import Election
import Health
import Heartbeats
import Journal
import NIOCore
import Outages
import Probes
import Settings
import System

/// Measures outages, and exchanges them with the peers. Used on the heartbeat loop only.
final class OutageExchange {
  private struct Outbox {
    var waiting: [(outage: MeasuredOutage, sent: Int)] = []
    /// Whether the last heartbeat had no room for the first waiting outage.
    var isStuck = false
  }

  private let journal: JournalService
  private var ledger: OutageLedger
  /// The outages still to be sent, by peer name. A peer with none has no entry.
  private var outboxes: [String: Outbox] = [:]
  /// The IDs of recently received outages, used to ignore repeats.
  private var heard: [UInt64] = []
  private var hasTimer = false
  /// The address families that have a BGP session.
  private var routed: Set<IPAddress.Family> = []
  private var unready = UnreadyMasters()
  private var hookTimer: Scheduled<Void>?
  /// The groups with a VIP that a standby cannot reach, or whose clients this master does not forward.
  private var unanswered: [String: (since: Instant, cause: OutageCause)] = [:]
  /// The configured groups, with which a reload is compared.
  private var configured: [GroupSettings] = []

  /// How many times each outage is sent to a peer. At most `capacity` outages wait for one peer.
  private static let repeats = 8
  private static let capacity = 512
  /// How long outages are collected before they are published. This merges those of many groups, and omits the start of
  /// a service's outage if a handover ends it within that time.
  private static let pause: TimeAmount = .milliseconds(100)

  init(node: String, _ journal: JournalService) {
    ledger = OutageLedger(node: node, at: BootClock.now)
    self.journal = journal
  }

  // MARK: Measuring

  func start(for driver: NodeDriver) {
    configured = driver.settings.groups
    note(routed: [], for: driver)
  }

  func noteLinks(for driver: NodeDriver) {
    ledger.note(
      links: driver.linkSilences,
      at: BootClock.now,
      byGroup: { LinkSilence.byGroup($0, in: driver.settings) },
      health: { driver.isServedElsewhere(WireID(name: $0)) ? nil : driver.health(of: WireID(name: $0)) }
    )
    if !ledger.found.isEmpty { setTimer(for: driver) }
  }

  func note(unanswered signs: [String: (since: Instant, cause: OutageCause)], for driver: NodeDriver) {
    unanswered = signs
    reviewSigns(driver)
  }

  /// Passes the unreachable VIPs and the unfinished hooks to the ledger.
  private func reviewSigns(_ driver: NodeDriver) {
    let now: Instant = BootClock.now
    let cause = OutageCause(.software, "the hooks on master \(driver.settings.node.name) have not succeeded")
    var signs: [String: (since: Instant, cause: OutageCause)] = unanswered
    for (group, since) in unready.review(at: now, awaitsHooks: { driver.awaitsHooks(in: WireID(name: $0)) }) {
      signs[group] = signs[group] ?? (since, cause)
    }
    ledger.note(signs: signs, at: now) { driver.health(of: WireID(name: $0)) }
    if !ledger.found.isEmpty { setTimer(for: driver) }
    pollHooks(driver)
  }

  private func watchHooks(of name: String, _ driver: NodeDriver) {
    guard let group = driver.settings(of: WireID(name: name)), group.hooks[.master] != nil else { return }
    unready.watch(name, delay: group.runHooks == .whenFinal ? group.rideThrough : .zero, at: BootClock.now)
    pollHooks(driver)
  }

  private func pollHooks(_ driver: NodeDriver) {
    guard hookTimer == nil, !unready.isEmpty else { return }
    let bound = NIOLoopBound((exchange: self, driver: driver), eventLoop: driver.eventLoop)
    hookTimer = driver.eventLoop.scheduleTask(in: .milliseconds(500)) {
      bound.value.exchange.hookTimer = nil
      bound.value.exchange.reviewSigns(bound.value.driver)
    }
  }

  func noteExcusedProbes(of group: WireID, for driver: NodeDriver) {
    guard let name = driver.settings(of: group)?.name else { return }
    ledger.note(shared: driver.excusedProbes(of: group), of: name, at: BootClock.now)
    review([name], for: driver)
  }

  /// Records probe results for outage measurement. Call it before the node sees them.
  func note(_ results: [ProbeRunner.Finished], for driver: NodeDriver) {
    let now: Instant = BootClock.now
    for (key, result) in results where key.node == nil {
      let probe = ProbeName(group: key.group, probe: key.probe)
      if ledger.note(result, of: probe, at: now) { review([key.group], for: driver) }
    }
  }

  func note(_ event: Event, for driver: NodeDriver) {
    var time: Instant = BootClock.now
    // A master reports its release only once the last VIP is gone.
    if case .group(let group, .transition(.master, _, _, _)) = event {
      time = driver.removedSince(WireID(name: group)) ?? time
    }
    if case .group(let group, .transition(_, .master, _, _)) = event { watchHooks(of: group, driver) }
    switch event {
    case .reconfigured: reconfigure(driver)
    case .group(_, .addressFault): noteLinks(for: driver)
    // No effect announces the shared failures that were read from the state file.
    case .group(let group, .transition(_, .master, _, _)), .group(let group, .probeChanged):
      ledger.note(shared: driver.excusedProbes(of: WireID(name: group)), of: group, at: BootClock.now)
    case .peerAlive(let peer), .peerRestarted(let peer):
      // The peer closed this node's ongoing outages when it restarted or lost contact, so they are sent afresh.
      outboxes[peer]?.waiting.removeAll { $0.outage.length == nil }
      enqueue(Self.published(ledger.ongoing), for: peer)
    default: break
    }
    ledger.note(
      event,
      at: time,
      isServedElsewhere: { driver.isServedElsewhere(WireID(name: $0)) },
      isUnreached: driver.isUnreached,
      isArriving: driver.isArriving,
      health: { driver.health(of: WireID(name: $0)) }
    )
    if !ledger.found.isEmpty || !ledger.unrouted.isEmpty || ledger.hasDoubts { setTimer(for: driver) }
  }

  func followArrivals(for driver: NodeDriver) {
    guard ledger.hasArrivals else { return }
    ledger.followArrivals(at: BootClock.now, lease: driver.lease, driver.isArriving)
    if !ledger.found.isEmpty || ledger.hasDoubts { setTimer(for: driver) }
  }

  func note(routed families: Set<IPAddress.Family>, for driver: NodeDriver) {
    routed = families
    let former: Set<String> = ledger.unrouted
    findUnrouted(driver.settings)
    review(former.symmetricDifference(ledger.unrouted), for: driver)
  }

  private func findUnrouted(_ settings: ClusterSettings) {
    let groups: [GroupSettings] = settings.ownGroups.filter { group in
      group.delivery.bgp != nil && !group.virtualAddresses.contains { routed.contains($0.address.family) }
    }
    ledger.unrouted = Set(groups.map(\.name))
  }

  private func review(_ groups: Set<String>, for driver: NodeDriver) {
    let now: Instant = BootClock.now
    for group in groups {
      let id = WireID(name: group)
      ledger.review(group, { _ in driver.isServedElsewhere(id) ? nil : driver.health(of: id) }, at: now)
    }
    if !groups.isEmpty { setTimer(for: driver) }
  }

  /// Records which groups a reload has added or renamed. A new group starts a history, and a renamed one keeps its own.
  private func introduceGroups(of settings: ClusterSettings) {
    let former: [GroupSettings] = exchange(&configured, with: settings.groups)
    guard !former.elementsEqual(configured, by: { $0.name == $1.name }) else { return }
    var added: [String] = []
    for (group, index) in zip(settings.groups, settings.origins(in: former)) {
      let origin: String? = index.map { former[$0].name }
      guard origin != group.name else { continue }
      ledger.introduce(group.name, from: origin)
      if let origin { journal.note(.groupRenamed(group.name, from: origin)) } else { added.append(group.name) }
    }
    if !added.isEmpty { journal.note(.groupsAdded(added)) }
  }

  private func reconfigure(_ driver: NodeDriver) {
    introduceGroups(of: driver.settings)
    findUnrouted(driver.settings)
    ledger.keep(groups: Set(driver.settings.groups.map(\.name))) { name in
      driver.health(of: WireID(name: name.group))?.index(of: name.probe) != nil
    }
    outboxes = outboxes.filter { outbox in driver.settings.nodes.contains { $0.name == outbox.key } }
  }

  /// Publishes all that is known, because the agent stops.
  func finish(for driver: NodeDriver) {
    ledger.endArrivals()
    publish(for: driver)
  }

  /// Writes the newly measured outages to the journal, and queues them for all peers.
  private func publish(for driver: NodeDriver) {
    let settings: ClusterSettings = driver.settings
    let outages: [MeasuredOutage] = Self.published(ledger.found.filter(isCurrent))
    ledger.found = []
    guard !outages.isEmpty else { return }
    for outage in outages { journal.note(.outage(outage, by: settings.node.name, at: BootClock.now)) }
    for peer in settings.peers { enqueue(outages, for: settings.nodes[peer].name) }
  }

  private static func published(_ outages: [MeasuredOutage]) -> [MeasuredOutage] {
    MeasuredOutage.digest(outages, above: EventDigest.most).map { $0.published(as: .random(in: .min ... .max)) }
  }

  private func enqueue(_ outages: [MeasuredOutage], for peer: String) {
    guard !outages.isEmpty else { return }
    var outbox: Outbox = outboxes[peer] ?? Outbox()
    outbox.waiting = (outbox.waiting + outages.map { ($0, 0) }).suffix(Self.capacity)
    outboxes[peer] = outbox
  }

  /// Whether an outage is still worth reporting. A notice of its start is obsolete once the outage has ended.
  private func isCurrent(_ outage: MeasuredOutage) -> Bool {
    outage.length != nil
      || outage.groups.contains { outage.isUncertain ? ledger.isUncertain($0) : ledger.isFailing($0) }
  }

  private func setTimer(for driver: NodeDriver) {
    guard !hasTimer else { return }
    hasTimer = true
    let bound = NIOLoopBound((exchange: self, driver: driver), eventLoop: driver.eventLoop)
    driver.eventLoop.scheduleTask(in: Self.pause) { bound.value.exchange.wake(bound.value.driver) }
  }

  private func wake(_ driver: NodeDriver) {
    hasTimer = false
    // This is polled, because no event says that an anycast group's other nodes have lost or regained BGP sessions.
    let shared: Set<String> = ledger.unrouted.filter { name in
      let id = WireID(name: name)
      return driver.holds(id) && driver.settings(of: id)?.delivery.isAnycast == true
    }
    review(shared, for: driver)
    ledger.confirm(unless: driver.isUnreached)
    if ledger.hasDoubts { setTimer(for: driver) }
    publish(for: driver)
    for peer in driver.settings.peers {
      // Empty heartbeats are sent, because heartbeats that are full of groups never have room for an outage.
      for _ in 0..<Self.repeats where outboxes[driver.settings.nodes[peer].name]?.isStuck == true {
        if driver.isTwoWay(with: peer) { driver.handle(.sendEmpty(to: peer)) }
      }
    }
  }

  // MARK: Heartbeats

  /// Returns the heartbeat with as many of its receiver's queued outages as fit into a datagram that is safe on any
  /// path.
  func loaded(_ heartbeat: Heartbeat, to peer: Int, for driver: NodeDriver) -> Heartbeat {
    if heartbeat.flags.contains(.leaving) { ledger.endArrivals() }
    // Finished outages are published without the usual delay, since a stopping agent has few heartbeats left.
    if ledger.found.last?.length != nil, driver.settings.groups.count <= 8 || heartbeat.flags.contains(.leaving) {
      publish(for: driver)
    }
    guard !outboxes.isEmpty, driver.isTwoWay(with: peer),
      var outbox = outboxes.removeValue(forKey: driver.settings.nodes[peer].name)
    else { return heartbeat }
    var heartbeat: Heartbeat = heartbeat
    var room: Int = Heartbeat.safeSize - heartbeat.encodedSize
    var index = 0
    while index < outbox.waiting.count {
      let isWanted: Bool = isCurrent(outbox.waiting[index].outage)
      if isWanted {
        let notice: OutageNotice = outbox.waiting[index].outage.notice(at: BootClock.now)
        room -= notice.encodedSize
        guard room >= 0 else { break }
        heartbeat.outages.append(notice)
        outbox.waiting[index].sent += 1
      }
      if isWanted, outbox.waiting[index].sent < Self.repeats { index += 1 } else { outbox.waiting.remove(at: index) }
    }
    guard !outbox.waiting.isEmpty else { return heartbeat }
    outbox.isStuck = heartbeat.outages.isEmpty || outbox.isStuck && heartbeat.groups.isEmpty
    outboxes[driver.settings.nodes[peer].name] = outbox
    if outbox.isStuck { setTimer(for: driver) }
    return heartbeat
  }

  /// Writes the outages carried by a received heartbeat to the journal.
  func hear(_ heartbeat: Heartbeat, for driver: NodeDriver) {
    // A heartbeat from an incarnation that the node has not admitted may be a replay.
    guard let session = driver.peers.first(where: { $0.id == heartbeat.sender }), session.bootID == heartbeat.bootID
    else { return }
    let peer: String = driver.settings.nodes[session.node].name
    for notice in heartbeat.outages where !heard.contains(notice.id) {
      heard = (heard + [notice.id]).suffix(128)
      let groups: [String] = notice.groups.compactMap { driver.localName(of: $0, on: session.id) }
        .filter { notice.length != nil || ledger.mayHold($0, peer) }
      guard !groups.isEmpty else { continue }
      let now: Instant = BootClock.now
      let outage = MeasuredOutage(notice, groups: groups, at: now)
      journal.note(.outage(outage, by: peer, at: now))
      // A witness gets fewer heartbeats, so it would date the beginning too early.
      if !driver.settings.node.isWitness { ledger.complete(outage, measuredBy: peer) }
    }
    if !ledger.found.isEmpty { setTimer(for: driver) }
  }
}
