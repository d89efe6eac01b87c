// The part that BGP sessions play in the election of a routed group. Docs/Design/BGP.md#sessions
//
// Ranks follow the BGP sessions at once, so that a takeover goes to the best node. Only moves away from a working
// master are delayed.

import Base
import Heartbeats
import Settings

struct BGPSessionWatch: Hashable, Codable, Sendable {
  /// The outcome of a split brain for this master, as far as the BGP sessions decide it.
  enum Verdict {
    case stays, yields
    /// The rival's report of its BGP sessions may still change until the given time.
    case undecided(until: Instant)
  }

  /// A snapshot of this master's BGP sessions at the start of a split brain. They return just when a partition heals,
  /// so if each master compared its current ones with the other's last report, both could yield.
  private struct Pin: Hashable, Codable {
    let reachability: Reachability
    let since: Instant
    var isMutual = false
  }

  private var isRanked = false
  private var pin: Pin?
  private var grace: BGPSessionGrace = .shared
  /// Since when an eligible peer has had more BGP sessions established than this node.
  private var behindSince: Instant?
  private var last = Reachability()
  private var recoveredAt: Instant?

  /// How long a master with fewer BGP sessions than a backup waits before it hands over. This exceeds the speaker's
  /// longest pause between two connection attempts.
  private static let partialGrace: Duration = .seconds(6)
  /// How long a master waits for BGP sessions that a reload has reset. They are reset one by one, and some routers
  /// refuse each for 8 s.
  private static let renewalGrace: Duration = .seconds(60)
  /// How long the BGP sessions must be back before a node preempts, if it lost the group for lack of them.
  private static let failbackDelay: Duration = .seconds(10)

  // MARK: This node's sessions

  /// Returns how well routers can reach the VIPs on this node. A successor does not count a BGP session whose router
  /// has gone silent: when a router fails, it is only by chance that the master's hold time expires first.
  func reachability(of servable: [VirtualAddress], isSuccessor: Bool, _ context: Context) -> Reachability {
    if let pin { return pin.reachability }
    let families: Set<IPAddress.Family> = context.routedFamilies.subtracting(isSuccessor ? context.silentFamilies : [])
    let count: BGPSessionCount = context.bgpSessionCount
    let silent: Int = isSuccessor ? count.silent : 0
    return Reachability(
      unrouted: families.count == 2 ? 0 : servable.count { !families.contains($0.address.family) },
      bgpSessions: BGPSessionRecord(
        established: UInt8(clamping: count.established - silent),
        missing: UInt8(clamping: count.down + silent),
        isRanked: isRanked
      )
    )
  }

  /// The heartbeat interface without a carrier, if neither peers nor routers reach this host.
  static func lostLink(_ settings: GroupSettings, _ context: Context) -> String? {
    guard context.reachSince == nil, context.routedFamilies.isEmpty, settings.delivery.bgp != nil else { return nil }
    return settings.priorities.count { $0 != nil } > 1 ? context.ownInterfaces.min() : nil
  }

  /// Returns how long a node waits for its heartbeat addresses when its BGP session is back but no heartbeat path is;
  /// nil in any other case. A direct cable has no carrier for as long as the peer is off, so the wait allows just for
  /// duplicate address detection.
  static func addressTimeout(after reason: Reason, _ context: Context) -> Duration? {
    guard case .recovered(from: .unreachable) = reason, context.reachSince == nil else { return nil }
    return context.addresses[context.here].family == .v6 ? .seconds(3) : .zero
  }

  mutating func review(_ servable: [VirtualAddress], isMaster: Bool, _ peers: PeerTable, _ pass: inout Pass) {
    let records: [GroupRecord] = peers.indices.compactMap { peers.report(of: $0, pass.context) }
    isRanked = records.allSatisfy { $0.bgpSessions != nil }
    reviewPin(rivals: isMaster && isRanked ? records.filter { $0.state == .master } : [], servable, &pass)
    let own: Reachability = reachability(of: servable, isSuccessor: !isMaster, pass.context)
    if own != last { pass.tellPeers() }
    if own.order < last.order { recoveredAt = pass.now }
    last = own
    grace.review(unrouted: own.unrouted, peers, pass.context)
    let isBehind: Bool = records.contains { $0.isEligible && own.bgpSessions?.isBehind($0.bgpSessions) == true }
    behindSince = isBehind ? behindSince ?? pass.now : nil
  }

  // MARK: Two masters

  private mutating func reviewPin(rivals: [GroupRecord], _ servable: [VirtualAddress], _ pass: inout Pass) {
    guard !rivals.isEmpty else { return pin = nil }
    if pin == nil {
      var own: Reachability = reachability(of: servable, isSuccessor: true, pass.context)
      own.bgpSessions?.isPinned = true
      pin = Pin(reachability: own, since: pass.now)
    }
    // A rival may be waiting to hear which master has served longer, which is withheld until both have pinned their BGP
    // sessions.
    let isMutual: Bool = !rivals.contains { awaitsPin(of: $0, pass.context) }
    if isMutual != pin?.isMutual { pass.tellPeers() }
    pin?.isMutual = isMutual
  }

  /// Returns when this master stops waiting for a rival to pin its BGP sessions. A rival whose configuration has the
  /// VIPs in other groups may never notice this master.
  private func pinDeadline(_ context: Context) -> Instant? { pin.map { $0.since + context.timing.detectionTime() * 2 } }

  /// Whether the rival master has yet to pin its BGP sessions, so that its report may change and cannot be compared.
  func awaitsPin(of rival: GroupRecord?, _ context: Context) -> Bool {
    guard let end = pinDeadline(context), let bgpSessions = rival?.bgpSessions else { return false }
    return bgpSessions.isRanked && !bgpSessions.isPinned && context.now < end
  }

  /// Decides a split brain by the two masters' BGP sessions. Returns nil if the other rules must decide.
  func verdict(against rival: GroupRecord?, _ context: Context) -> Verdict? {
    guard let own = pin?.reachability, let other = rival?.reachability, other.bgpSessions?.isRanked == true else {
      return nil
    }
    if awaitsPin(of: rival, context), let end = pinDeadline(context) { return .undecided(until: end) }
    if own.order == other.order { return nil }
    return own.order < other.order ? .stays : .yields
  }

  // MARK: Planned moves

  /// Until when a master without a BGP session keeps the group although another node has one.
  var graceEnds: Instant? { grace.end }

  /// Returns when this master hands over to a peer that has more BGP sessions; nil if the peer does not have more.
  func graceEnds(behind peer: GroupRecord?, _ context: Context) -> Instant? {
    guard let behindSince, last.bgpSessions?.isBehind(peer?.bgpSessions) == true else { return nil }
    return behindSince + (context.bgpSessionCount.isRenewing ? Self.renewalGrace : Self.partialGrace)
  }

  /// Returns when the BGP sessions have been back for long enough to preempt; nil if none has ever been missing.
  ///
  /// - Parameter reason: Why this node is a backup.
  func provenAt(after reason: Reason, _ settings: GroupSettings) -> Instant? {
    let delay: Duration = if case .handedOverTo(_, .unrouted, _) = reason { Self.failbackDelay } else { .zero }
    return recoveredAt.map { $0 + max(delay, settings.preemptDelay) }
  }
}
