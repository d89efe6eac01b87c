// A group's owner is its last final master. Any other master stands in: it serves new connections at once, leaves the
// owner's clients alone, and gives the group back. Docs/Design/Election.md#the-owner

import Base
import Heartbeats
import Settings

/// This node's view of a group's owner.
struct Ownership: Hashable, Codable, Sendable {
  /// A provisional takeover.
  private struct Tenure: Hashable, Codable {
    let ownerName: String
    let since: Instant
    let deadline: Instant
    /// Whether this node took the group back although it was in maintenance already.
    let beganInMaintenance: Bool
    /// The deadline for the owner to request the group, once it is heard again.
    var graceEnds: Instant?
  }

  var record = OwnerRecord()
  /// The record in the state file.
  var stored = OwnerRecord()
  /// Whether a hiccup has ended this node's mastership, and no other node's takeover has become final.
  var isInterrupted = false
  /// Whether this node keeps its sockets, and asks a stand-in for the group.
  private(set) var awaitsReturn = false
  /// Whether the hiccup came right after this node had resumed from another.
  private(set) var isRelapse = false
  /// Whether the peers were last told that this node goes ahead of all ranks.
  var goesFirst = false
  /// Whether the record comes from a killed agent, and no master has confirmed it since.
  private(set) var mayBeStale = false
  var crashes = CrashLimit()
  private var resumedAt: Instant?
  private var tenure: Tenure?
  /// The rest of the ride-through, which pauses while nobody serves.
  private var remaining: Duration?

  /// How long a resumed master must keep its lease in order to go first again. Without this limit, a host that keeps
  /// losing its lease would keep the others waiting for ever.
  private static let probation: Duration = .seconds(2)

  /// Returns the time that a returning owner gets to finish its hold-down and request the group.
  static func grace(_ context: Context) -> Duration { context.timing.detectionTime() + Timing.phaseDeadline }

  /// Returns the extra time that a restarted agent gets with a quorum. It may not ask for votes for as long as its
  /// stored timeout, which may have grown to the maximum.
  static func muteness(_ settings: GroupSettings) -> Duration {
    settings.safety == .quorum ? AdaptiveTimeout.longest : .zero
  }

  var isOwner: Bool { record.owner == .here }
  var isProvisional: Bool { tenure != nil }

  func standsIn(for node: WireID) -> Bool { isProvisional && record.owner == .peer(node) }

  /// The node that this master's heartbeats name, as the owner or as barred.
  var displaced: Displacement? {
    if isProvisional, let owner = record.owner?.peer { return Displacement(node: owner, isBarred: false) }
    return crashes.barred.map { Displacement(node: $0, isBarred: true) }
  }

  /// Whether this node wants the group back, and the given master stands in for it.
  func isInvited(by master: Int, _ peers: PeerTable, _ context: Context) -> Bool {
    awaitsReturn && peers.standsInForThisNode(master, context)
  }

  // MARK: The owner

  mutating func remember(_ memory: GroupMemory, term: UInt64, _ settings: GroupSettings) {
    stored = memory.owner
    record = stored
    guard memory.wasKilled else {
      // Only a manual handover outlasts a stop or a reboot.
      if record.handover == nil { record.owner = nil }
      return
    }
    mayBeStale = true
    isInterrupted = record.service != nil && (isOwner || record.masterTerm == term)
    // The file lags behind a promotion, so any node but a stand-in keeps its sockets until it has heard the master.
    awaitsReturn = settings.rideThrough > .zero && (isOwner || !isInterrupted)
  }

  /// Records that this master is losing the group in a hiccup.
  mutating func noteInterruption(_ settings: GroupSettings, _ pass: inout Pass) {
    isInterrupted = true
    isRelapse = resumedAt.map { pass.now - $0 < Self.probation } ?? false
    remaining = tenure.map { $0.deadline - min(pass.now, pass.context.leaseEnds) }
    if isOwner, settings.rideThrough > .zero { setAwaiting(true, settings, &pass) }
  }

  mutating func setAwaiting(_ isOn: Bool, _ settings: GroupSettings, _ pass: inout Pass) {
    guard exchange(&awaitsReturn, with: isOn) != isOn else { return }
    pass.emit(.keepSockets(group: settings.name, isOn))
    pass.tellPeers()
  }

  /// Learns the owner from another master's report.
  mutating func hear(master: Int, _ peers: PeerTable, _ context: Context) {
    remaining = nil
    mayBeStale = false
    guard !isInvited(by: master, peers, context) else { return record.owner = .here }
    let named: WireID? = peers[master].record?.displaced.flatMap {
      $0.isBarred || $0.node == context.ids[context.here] ? nil : $0.node
    }
    record.owner = .peer(named ?? context.ids[master])
  }

  /// Makes this new master the owner, or a stand-in for the first of `claimants` that may return.
  mutating func notePromotion(claimants: [Int], _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) {
    mayBeStale = false
    if isInterrupted { resumedAt = pass.now }
    let time: Duration = min(remaining.take() ?? settings.rideThrough, settings.rideThrough)
    guard time > .zero, pass.context.isGated,
      let owner = claimants.first(where: { Self.mayReturn($0, peers, pass.context) })
    else { return record.owner = .here }
    record.owner = .peer(pass.context.ids[owner])
    tenure = Tenure(
      ownerName: pass.context.names[owner],
      since: pass.now,
      deadline: pass.now + time,
      beganInMaintenance: pass.context.isInMaintenance
    )
    pass.journal(.group(settings.name, .rideThrough(node: pass.context.names[owner], .began(time))))
  }

  // MARK: The stand-in

  /// Whether the node may still come back for the group: it has not stopped or given up.
  private static func mayReturn(_ node: Int, _ peers: PeerTable, _ context: Context) -> Bool {
    guard context.peers[node].death != .shutdownNotice else { return false }
    return peers.report(of: node, context).map { $0.state == .master || $0.awaitsReturn } ?? true
  }

  private static func refusal(of node: Int, _ peers: PeerTable, _ context: Context) -> RideThroughStep.Refusal {
    if context.peers[node].death == .shutdownNotice { return .stopping }
    if peers[node].hasRestarted { return .restarted }
    guard let record = peers.report(of: node, context), !record.isEligible else { return .gaveUp }
    return .ineligible(record.reason)
  }

  /// Makes this stand-in the owner if the time is up, the owner will not return or this node enters maintenance.
  ///
  /// - Parameter offeredTo: The node to which the group is being handed over.
  mutating func reviewTenure(offeredTo: Int?, _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) {
    guard var current = tenure else { return }
    guard settings.rideThrough > .zero, let owner = record.owner?.peer.flatMap(pass.context.ids.firstIndex) else {
      return makeFinal(.reloaded, settings, &pass)
    }
    guard offeredTo != owner else { return }
    guard Self.mayReturn(owner, peers, pass.context) else {
      let refusal: RideThroughStep.Refusal = Self.refusal(of: owner, peers, pass.context)
      return makeFinal(.declined(refusal), settings, &pass)
    }
    if pass.context.isInMaintenance, !current.beganInMaintenance { return makeFinal(.moved, settings, &pass) }
    if current.graceEnds == nil, pass.now < current.deadline, pass.context.peers[owner].isAlive, !peers[owner].isDeaf {
      let wait: Duration = Self.grace(pass.context) + (peers[owner].hasRestarted ? Self.muteness(settings) : .zero)
      current.graceEnds = max(current.deadline, pass.now + wait)
      tenure = current
    }
    if pass.wait(for: .rideThrough, until: current.graceEnds ?? current.deadline) == .over {
      makeFinal(.timeout, settings, &pass)
    }
  }

  mutating func reviewCrashes(isMaster: Bool, _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) {
    guard let node = crashes.review(isMaster: isMaster, peers, &pass) else { return }
    if standsIn(for: pass.context.ids[node]) { return makeFinal(.barred, settings, &pass) }
    pass.journal(.group(settings.name, .rideThrough(node: pass.context.names[node], .final(.barred))))
    pass.tellPeers()
  }

  mutating func makeFinal(_ cause: RideThroughStep.Cause, _ settings: GroupSettings, _ pass: inout Pass) {
    if isProvisional { record.owner = .here }
    endTenure(.final(cause), settings, &pass)
  }

  /// Ends the provisional takeover if `node`, which has or gets the group, is the owner.
  mutating func giveBack(to node: Int, _ settings: GroupSettings, _ pass: inout Pass) {
    guard let tenure, standsIn(for: pass.context.ids[node]) else { return }
    remaining = tenure.deadline - pass.now
    endTenure(.returned(after: pass.now - tenure.since), settings, &pass)
  }

  /// Annuls a takeover that no client has seen, even if it had become final.
  mutating func annul(for master: Int, after span: Duration, _ settings: GroupSettings, _ pass: inout Pass) {
    tenure = nil
    record.owner = .peer(pass.context.ids[master])
    pass.journal(.group(settings.name, .rideThrough(node: pass.context.names[master], .cutOff(for: span))))
  }

  mutating func endTenure(_ step: RideThroughStep, _ settings: GroupSettings, _ pass: inout Pass) {
    guard let former = tenure.take() else { return }
    pass.journal(.group(settings.name, .rideThrough(node: former.ownerName, step)))
    pass.tellPeers()
  }
}
