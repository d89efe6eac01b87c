// The peers' reports on one group, and queries over them. A report counts only while its node is alive.

import Base
import Heartbeats
import Settings

/// One `PeerRecord` for each node, by its position in `ClusterSettings.nodes`. This node's own stays empty.
package struct PeerTable: Hashable, Codable, Sendable, RandomAccessCollection {
  private var peers: [PeerRecord]
  var request = StateRequest()

  init(count: Int) { peers = Array(repeating: PeerRecord(), count: count) }

  package var startIndex: Int { 0 }
  package var endIndex: Int { peers.count }

  package internal(set) subscript(node: Int) -> PeerRecord {
    // With `_read`, debug builds of Swift before 6.4 copy the record from freed memory (swiftlang/swift#89836).
    get { peers[node] }
    _modify { yield &peers[node] }
  }

  /// Reorders the records after a reload has changed the list of nodes.
  ///
  /// - Parameter formerPositions: Each node's index before the reload; nil for a new node.
  mutating func rearrange(_ formerPositions: [Int?], at now: Instant) {
    peers = formerPositions.map { $0.map { peers[$0] } ?? PeerRecord(joinedAt: now) }
  }

  /// Forgets all reports.
  mutating func reset() { peers = Array(repeating: PeerRecord(), count: count) }

  /// Lets nodes that refused an offer be asked again.
  mutating func forgetRefusals() { for node in indices { peers[node].refusedUntil = nil } }

  // MARK: Members

  /// The node's last report; nil if the node is dead, or is a master that receives no frames.
  func report(of node: Int, _ context: Context) -> GroupRecord? {
    context.peers[node].isAlive && !peers[node].isDeaf ? peers[node].record : nil
  }

  /// The other nodes that have a priority in the group.
  func members(of settings: GroupSettings, _ context: Context) -> [Int] {
    indices.filter { $0 != context.here && settings.priorities[$0] != nil }
  }

  func liveMembers(of settings: GroupSettings, _ context: Context) -> [Int] {
    indices.filter { settings.priorities[$0] != nil && context.peers[$0].isAlive }
  }

  /// Returns the other nodes with a priority in the group that are not alive.
  func silentMembers(of settings: GroupSettings, _ context: Context) -> [Int] {
    members(of: settings, context).filter { !context.peers[$0].isAlive }
  }

  /// When a member that is still silent was last declared dead.
  func latestSilence(in settings: GroupSettings, _ context: Context) -> Instant? {
    indices.lazy.compactMap { settings.priorities[$0] == nil ? nil : context.peers[$0].silentSince }.max()
  }

  /// The rank of a node; nil when it is not alive, has not reported, or is ineligible.
  func eligibleRank(of node: Int, _ context: Context) -> Rank? {
    guard let record = report(of: node, context), record.isEligible else { return nil }
    return Rank(record, address: context.addresses[node])
  }

  /// The live members that outrank this node. A member that has not reported yet might.
  func contenders(above own: Rank, in settings: GroupSettings, _ context: Context) -> [Contender] {
    liveMembers(of: settings, context).compactMap { node in
      guard let record = peers[node].record else { return Contender(node: node, rank: nil, state: nil) }
      guard let rank = eligibleRank(of: node, context), rank > own else { return nil }
      return Contender(node: node, rank: rank, state: record.state)
    }
  }

  /// Returns the highest rank among the backups that are about to take the group and hear this node; nil if there is
  /// none.
  func bestClaimant(_ context: Context) -> Rank? {
    indices.compactMap { node -> Rank? in
      guard context.peers[node].isTwoWay, let record = peers[node].record, record.isClaiming, record.state == .backup
      else { return nil }
      return eligibleRank(of: node, context)
    }.max()
  }

  /// Whether a live node holds the group or could, and can run the programs that a takeover needs.
  ///
  /// - Parameter andProbes: Whether the node must also be able to run its probes.
  func hasNodeWithPrograms(andProbes: Bool = false, _ context: Context) -> Bool {
    indices.contains { node in
      guard let record = report(of: node, context), record.isEligible || record.state == .master else { return false }
      return record.failedHooks.programs != .cannotTakeOver && !(andProbes && record.failedHooks.hasStaleProbe)
    }
  }

  // MARK: Masters

  /// Returns the live peers that report being master.
  func masters(_ context: Context) -> [Int] {
    indices.filter { context.peers[$0].isAlive && peers[$0].record?.state == .master && !peers[$0].isDeaf }
  }

  /// Whether a live peer reports being master, and its gate is open.
  func isServing(_ node: Int, _ context: Context) -> Bool {
    context.peers[node].isAlive && !peers[node].isDeaf && peers[node].record?.state == .master
      && peers[node].record?.isFenced == false
  }

  func servingMasters(_ context: Context) -> [Int] { indices.filter { isServing($0, context) } }

  /// Returns the node among `nodes` that reports the highest term.
  func newest(of nodes: [Int]) -> Int? { nodes.max { peers[$0].record?.term ?? 0 < peers[$1].record?.term ?? 0 } }

  /// Returns the live peer that is master, or is releasing the group to a node other than this one; nil if there is
  /// none.
  func incumbent(_ context: Context) -> Int? {
    newest(
      of: indices.filter { node in
        guard let record = report(of: node, context) else { return false }
        return record.state == .master
          || (record.handover == .release && record.handoverPeer != context.ids[context.here])
      }
    )
  }

  /// Whether a live peer other than `other` is master in `term` or a later term.
  func hasMaster(besides other: Int, since term: UInt64 = 0, _ context: Context) -> Bool {
    for node in indices where node != other && context.peers[node].isAlive && !peers[node].isDeaf {
      if peers[node].record?.state == .master, peers[node].record?.term ?? 0 >= term { return true }
    }
    return false
  }

  /// Whether another master serves, or a live node hears one that has not been heard here yet.
  func knowsOtherMaster(of settings: GroupSettings, _ context: Context) -> Bool {
    // Only members count, not witnesses: a witness reports seldom, so the master that it has heard may be long gone.
    knowsOtherMaster(among: liveMembers(of: settings, context), context)
  }

  func knowsOtherMaster(among nodes: [Int], _ context: Context) -> Bool {
    nodes.contains { isServing($0, context) || report(of: $0, context)?.hearsMaster == true }
  }

  /// Whether a node reports that its takeover from this one is provisional.
  func standsInForThisNode(_ node: Int, _ context: Context) -> Bool {
    peers[node].record?.displaced == Displacement(node: context.ids[context.here], isBarred: false)
  }

  /// Whether a live node is master by a manual handover.
  func hasChosenMaster(_ context: Context) -> Bool {
    indices.contains { peers[$0].record?.lastingSince != nil && context.peers[$0].isAlive }
  }

  /// Returns the highest term reported by live peers that are not master and hear no other master.
  func highestOrphanedTerm(_ context: Context) -> UInt64 {
    indices.reduce(0) { highest, node in
      guard let record = report(of: node, context), record.state != .master, !record.hearsMaster else { return highest }
      return Swift.max(highest, record.term)
    }
  }

  // MARK: Handovers

  /// Whether a node could take over now.
  func canSucceed(_ node: Int, byOperator: Bool = false, _ context: Context) -> Bool {
    guard context.peers[node].isTwoWay, let record = report(of: node, context), record.state == .backup,
      record.isEligible || byOperator && record.awaitsOperator
    else { return false }
    return peers[node].refusedUntil.map { $0 <= context.now } ?? true
  }

  /// Whether a node would take over although its service is unhealthy.
  func canKeep(_ node: Int, _ context: Context) -> Bool {
    guard context.peers[node].isTwoWay, let record = report(of: node, context), record.state == .fault,
      record.keeping != nil
    else { return false }
    return peers[node].refusedUntil.map { $0 <= context.now } ?? true
  }

  /// Whether a live node past its startup may hold the group, or drains it and so would take it back.
  func hasEligibleNode(_ context: Context) -> Bool {
    indices.contains { node in
      report(of: node, context).map { $0.isEligible && $0.state != .initial || $0.drain != nil && $0.state != .master }
        ?? false
    }
  }

  /// Whether a probe fails on the node, but does not count yet because of a hook's grace period or `debounce`.
  func isRestarting(_ node: Int) -> Bool { peers[node].record?.isRestarting ?? false }

  /// The highest-ranked node that could take over; nil when there is none.
  func bestSuccessor(_ context: Context, where isFit: (Int) -> Bool = { _ in true }) -> Int? {
    indices.filter { canSucceed($0, context) && isFit($0) }
      .compactMap { node in eligibleRank(of: node, context).map { (node, $0) } }
      .max { $0.1 < $1.1 }?.0
  }

  var hasHandoverOnlyRecord: Bool { indices.contains { peers[$0].record?.handoverOnly != nil } }

  /// The highest-ranked node that takes over only when the operator asks; nil when there is none.
  func bestHandoverOnlySuccessor(_ context: Context) -> Int? {
    indices.filter { context.peers[$0].isTwoWay && peers[$0].record?.awaitsOperator == true }
      .compactMap { node in report(of: node, context).map { (node, Rank($0, address: context.addresses[node])) } }
      .max { $0.1 < $1.1 }?.0
  }

  /// Returns the VIPs that `holder` has in the group and `node` lacks, or nil if there are none. Either may be this
  /// node.
  func missingAddresses(on node: Int, of holder: Int, _ settings: GroupSettings) -> MissingAddresses? {
    guard peers[node].record?.addresses.isEmpty == false || peers[holder].record?.addresses.isEmpty == false else {
      return nil
    }
    let list = { (node: Int) in AddressList(peers[node].record) ?? AddressList(settings.virtualAddresses) }
    return list(holder).missing(in: list(node))
  }

  /// Returns the live peer that offers the group to this node, or has released it to this node. An already accepted
  /// release counts too: if this node is no longer master it must refuse it, since the old master may have missed the
  /// acceptance.
  func offerer(_ context: Context) -> Int? {
    indices.first { node in
      guard let record = report(of: node, context), record.handoverPeer == context.ids[context.here] else {
        return false
      }
      return record.handover.isOfferOrRelease
    }
  }

  /// Returns the peer's report if it releases the group to this node, which has neither accepted nor refused that yet.
  func openRelease(of node: Int, _ terms: Terms, _ context: Context) -> GroupRecord? {
    guard let record = report(of: node, context), record.handover == .release,
      record.handoverPeer == context.ids[context.here], terms.isOpen(record.term)
    else { return nil }
    return record
  }

  // MARK: Drains

  /// The live nodes that drain the group, newest first.
  func drainers(_ context: Context) -> [Int] {
    indices.filter { context.peers[$0].isAlive && peers[$0].record?.drain != nil && peers[$0].record?.state != .master }
      .sorted { peers[$0].record?.drain?.term ?? 0 > peers[$1].record?.drain?.term ?? 0 }
  }

  /// Whether a live peer that was master in `term` or later is draining. With a nil term, any draining peer counts.
  func hasDrainer(since term: UInt64?, _ context: Context) -> Bool {
    guard let newest = drainers(context).first.flatMap({ peers[$0].record?.drain }) else { return false }
    return term.map { newest.term >= $0 } ?? true
  }

  // MARK: Missing reports

  /// Whether `isAwaited` holds for a live peer that knows the group, which means that its report is still missing. The
  /// peer may have become eligible, or even master, and that report may have been lost, so it is asked until it answers
  /// or is dead. A peer that has not reported on the group since its last restart or configuration change may not know
  /// the group, and is skipped.
  func lacksReport(
    _ context: Context,
    from isAwaited: (_ node: Int, _ peer: PeerRecord, _ status: PeerStatus) -> Bool
  ) -> Bool {
    indices.contains { node in
      let status: PeerStatus = context.peers[node]
      return status.isAlive && peers[node].knowsGroup(status) && isAwaited(node, peers[node], status)
    }
  }

  /// Whether the peer's report is newer than `instant`: either it acknowledges a heartbeat sent since then, or, as the
  /// peer may no longer hear this node, it was sent later even allowing for a round trip.
  func hasReported(_ node: Int, since instant: Instant, _ context: Context) -> Bool {
    guard let said = peers[node].said, let answered = peers[node].answered else { return false }
    return answered >= instant || said - context.roundTrip >= instant
  }
}

/// A live peer that outranks this node, or might because it has not reported yet.
struct Contender: Hashable, Codable, Sendable {
  let node: Int
  /// The peer's rank. This and `state` are nil until the peer has reported on the group.
  let rank: Rank?
  let state: GroupState?
}
