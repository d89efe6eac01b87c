// State specific to the native election: the pings of the VIPs while no master is heard, and the last observed master.
// `VIPPing` decides what the answers to pings mean.

import Base
import Heartbeats
import Settings

struct NativeElection: Hashable, Codable, Sendable {
  /// Nil while the master is heard.
  private(set) var ping: VIPPing?
  private(set) var observed: ObservedMaster

  init(observed: ObservedMaster) { self.observed = observed }

  // MARK: Pings

  /// Whether this node should ping the VIPs to find a master that is alive but not heard.
  ///
  /// - Parameter former: The last master, if this node is a candidate to follow it.
  func needsPing(after former: Int?, _ settings: GroupSettings, _ peers: PeerTable, _ context: Context) -> Bool {
    if let master = peers.incumbent(context) { return context.suspects.contains(master) && ping?.vacantSince == nil }
    guard !peers.silentMembers(of: settings, context).isEmpty else { return false }
    // A master that has announced its stop or death needs no ping. But pings that have begun go on, since a node that
    // cannot take over yet may not hear that master return.
    guard let former, ping?.vacantSince == nil else { return true }
    let status: PeerStatus = context.peers[former]
    return !status.isAlive && status.death != .shutdownNotice && status.death != .obituary
  }

  /// Starts or continues pinging the VIPs, and handles the timeouts of unanswered pings.
  ///
  /// - Parameter isListening: Whether this node is still waiting for a master's first heartbeat.
  mutating func keepPinging(
    _ group: WireID,
    isListening: Bool,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ pass: inout Pass
  ) {
    if pass.context.hasHeardPeer { ping?.notePeer() }
    let former: VIPPing = ping ?? VIPPing(isScout: pass.outbox.pings.enlist(group), at: pass.now)
    var new: VIPPing = former
    if !isListening, peers.incumbent(pass.context) == nil { new.noteVacancy(pass.context, pass.outbox.pings) }
    let turn: Duration =
      new.isBlocked ? Self.turnAmongSilent(besides: new.answerer, settings, peers, pass.context) : .zero
    let isServed: Bool = new.isConfirmed || new.unknownHolder != nil
    let grace: Duration = isServed ? Self.unheardFailover(settings, pass.context) : .zero
    if let end = new.expire(turn: turn + grace, pass.context, pass.outbox.pings) { pass.alarms.set(.ping, at: end) }
    if former.isConfirmed || former.unknownHolder != nil, !new.isBlocked {
      let silence: Duration = pass.now - (former.answeredAt ?? pass.now)
      let holder: String = former.unknownHolder?.description ?? unheardMaster(settings, peers, pass.context)
      pass.journal(.group(settings.name, .vipUnanswered(node: holder, for: silence)))
    }
    ping = new
    noteChanges(since: former, settings, peers, &pass)
  }

  /// Returns the extra wait in which a cluster that has replaced this node can complete a failover of its own. If this
  /// node took the VIPs in that gap, no heartbeat would ever end the split brain.
  private static func unheardFailover(_ settings: GroupSettings, _ context: Context) -> Duration {
    context.hasHeardPeer ? .zero : .seconds(2) + context.timing.detectionTime() + settings.hookTimeout
  }

  mutating func overrulePings(until end: Instant) { ping?.overrule(until: end) }

  mutating func stopPinging(_ group: WireID, _ pass: inout Pass) {
    if ping?.isScout == true { pass.outbox.pings.dismiss { $0 == group } }
    ping = nil
  }

  /// If a ping is due, pings one VIP for each interface and family, by address resolution and then an echo, and
  /// schedules the next.
  mutating func sendPing(_ group: WireID, to servable: [VirtualAddress], _ pass: inout Pass) {
    guard let due = ping?.schedule(pass.context, &pass.outbox.pings),
      pass.wait(for: .ping, until: due) == .over
    else { return }
    if let addresses = ping?.ask(about: servable, pass.context, &pass.outbox.pings), !addresses.isEmpty,
      let since = ping?.echoSince(pass.context)
    {
      pass.emit(.pingVIPs(group: group, addresses, askedAt: pass.now, echoSince: since))
    }
    // This ping may be the last one that a takeover had to wait for, so the group is evaluated again right away.
    if ping?.holdsBack == true { pass.alarms.set(.ping, at: pass.now + .milliseconds(1)) }
    if let next = ping?.schedule(pass.context, &pass.outbox.pings) { pass.alarms.set(.ping, at: next) }
  }

  mutating func hear(_ answer: VIPAnswer, _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) {
    guard let former = ping else { return }
    ping?.hear(answer, pass.context, &pass.outbox.pings)
    noteChanges(since: former, settings, peers, &pass)
  }

  /// Frees the place of a scout that has finished, and logs why a takeover has become blocked.
  private func noteChanges(since former: VIPPing, _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) {
    guard let ping else { return }
    if former.isScout, !ping.isScout { pass.outbox.pings.dismiss { $0 == WireID(name: settings.name) } }
    if let holder = ping.unknownHolder, former.unknownHolder == nil {
      pass.journal(.group(settings.name, .unknownHolder(holder)))
    }
    guard ping.isConfirmed, !former.isConfirmed else { return }
    pass.journal(.group(settings.name, .heartbeatsBlocked(node: unheardMaster(settings, peers, pass.context))))
  }

  /// Returns the silent nodes of which one must be answering pings to the VIPs; empty unless the VIPs answer.
  func unheardMasters(_ settings: GroupSettings, _ peers: PeerTable, _ context: Context) -> [Int] {
    guard let ping, ping.isConfirmed else { return [] }
    return ping.answerer.flatMap { context.names.firstIndex(of: $0) }.map { [$0] }
      ?? peers.silentMembers(of: settings, context)
  }

  private func unheardMaster(_ settings: GroupSettings, _ peers: PeerTable, _ context: Context) -> String {
    unheardMasters(settings, peers, context).map { context.names[$0] }.joined(separator: " or ")
  }

  /// Returns the extra wait that lets silent nodes of higher rank take over first, and be found by a ping. They are
  /// ranked by their configured priorities, since nothing else is known of them.
  private static func turnAmongSilent(
    besides master: String?,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ context: Context
  ) -> Duration {
    let silent: [Int] = peers.silentMembers(of: settings, context)
    guard silent.count > 1 else { return .zero }
    let rank: (Int) -> Rank = { Rank(priority: settings.priorities[$0] ?? 0, address: context.addresses[$0]) }
    let better: Int = silent.count { context.names[$0] != master && rank($0) > rank(context.here) }
    return (context.timing.rankDelay + context.timing.interval + context.pacing + settings.hookTimeout) * better
  }

  // MARK: The journal

  /// Journals a change of master, or a vacancy once a takeover should have been over.
  ///
  /// - Parameter isWatching: Whether this node is neither in `init` nor master.
  mutating func reviewObserved(
    isWatching: Bool,
    _ group: String,
    _ peers: PeerTable,
    _ promotion: Promotion,
    _ pass: inout Pass
  ) {
    guard isWatching else { return observed = .unknown }
    if let holder = peers.incumbent(pass.context) {
      guard observed != .held(by: holder) else { return }
      observed = .held(by: holder)
      return pass.journal(
        .group(group, .masterSeen(node: pass.context.names[holder], term: peers[holder].record?.term ?? 0))
      )
    }
    // If votes are refused or the VIPs answer pings, an unheard node may be master, so no vacancy is logged.
    guard !promotion.permits.isRefused, ping?.isBlocked != true else { return observed = .unknown }
    var start: Instant = pass.now
    if case .vacant(let since, let isNoted) = observed {
      if isNoted { return }
      start = since
    }
    let end: Instant = start + max(Timing.vacancy, pass.context.timing.detectionTime() * 2) + pass.context.pacing
    observed = .vacant(since: start, isNoted: pass.now >= end)
    if pass.now >= end { return pass.journal(.group(group, .vacant(for: pass.now - start))) }
    // A candidate is evaluated often enough without this timer.
    if promotion.candidacy == nil { pass.wait(for: .vacancy, until: end) }
  }
}
