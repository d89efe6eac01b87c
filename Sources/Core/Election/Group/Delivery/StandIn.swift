// The successor's half of a ride-through. After a takeover it serves new connections at once, but leaves the old
// master's clients alone until that node has the group back or the move is final. Docs/Design/Election.md#ride-through

import Base
import Heartbeats
import Settings

/// The provisional takeover of one group on this node.
struct StandIn: Hashable, Codable, Sendable {
  private struct Tenure: Hashable, Codable {
    let oldMaster: WireID
    let name: String
    let since: Instant
    var deadline: Instant
    /// Whether the old master has been heard again, and the deadline has therefore been extended once.
    var isHeard = false
    /// Whether a manual handover had suspended this node's preemption. The suspension applies again once the old master
    /// has the group back.
    let wasPreemptionHeld: Bool
  }

  /// An earlier master's right to get the group back, as reported by the provisional master that replaced it.
  private struct Claim: Hashable, Codable {
    let node: WireID
    let deadline: Instant
  }

  private var tenure: Tenure?
  /// The earlier master's right to return, remembered in case this node takes over from a provisional master that
  /// stalls too, as hosts on one hypervisor do.
  private var claim: Claim?
  /// Whether the kernel was told not to reset the old master's connections. This lasts through the drain that follows a
  /// provisional takeover, since late packets would otherwise be reset by this host.
  private var isHolding = false
  private var limit = CrashLimit()

  var isProvisional: Bool { tenure != nil }
  /// Whether this node's preemption was suspended before its provisional takeover.
  var wasPreemptionHeld: Bool { tenure?.wasPreemptionHeld ?? false }

  /// The old master that this master's heartbeats name, as provisionally replaced or as barred.
  var displaced: Displacement? {
    tenure.map { Displacement(node: $0.oldMaster, isBarred: false) }
      ?? limit.barred.map { Displacement(node: $0, isBarred: true) }
  }

  /// Makes the takeover that follows provisional, if the node with the clients' connections may only have had a hiccup.
  ///
  /// - Parameter oldMaster: The node that has just lost the group. It may itself have been a provisional master.
  mutating func begin(
    after oldMaster: Int?,
    _ handovers: Handovers,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ pass: inout Pass
  ) {
    limit.noteTakeover(from: oldMaster, peers, pass.context)
    guard settings.rideThrough > .zero, pass.context.isGated else { return }
    let waiting: [Int] = pass.context.ids.indices.filter { peers.report(of: $0, pass.context)?.awaitsReturn == true }
    let former: Int? = claim.take().flatMap { pass.now < $0.deadline ? pass.context.ids.firstIndex(of: $0.node) : nil }
    // Every killed agent asks for the group back, so a `handover-only` node counts only if it is known to have had it.
    let claimants: [Int] = (waiting + [former, oldMaster].compactMap(\.self)).filter { node in
      node == former || !handovers.policy.lists(node, settings, pass.context)
        || handovers.moves.wasMaster(pass.context.ids[node], since: handovers.policy.term)
    }
    guard let node = claimants.first(where: { Self.mayReturn($0, peers, pass.context) }) else { return }
    let name: String = pass.context.names[node]
    tenure = Tenure(
      oldMaster: pass.context.ids[node],
      name: name,
      since: pass.now,
      deadline: pass.now + settings.rideThrough,
      wasPreemptionHeld: handovers.isPreemptionHeld
    )
    isHolding = true
    let handover: Duration = Timing.phaseDeadline * 2 + Forwarder.timeout + settings.hookTimeout
    let longest: Duration = settings.rideThrough + Self.grace(pass.context) + Self.muteness(settings) + handover
    pass.emit(.holdClients(settings.virtualAddresses, for: longest))
    pass.journal(.rideThrough(group: settings.name, node: name, .began(settings.rideThrough)))
  }

  func hasClaim(at now: Instant) -> Bool { claim.map { now < $0.deadline } ?? false }

  /// Remembers the node that another master has provisionally replaced, in case this node takes over next.
  mutating func note(_ displaced: Displacement?, _ settings: GroupSettings, at now: Instant) {
    guard let displaced, !displaced.isBarred else { return claim = nil }
    if claim?.node != displaced.node { claim = Claim(node: displaced.node, deadline: now + settings.rideThrough) }
  }

  /// Whether the node may still come back for the group: it supports ride-through, and has not stopped or given up.
  private static func mayReturn(_ node: Int, _ peers: PeerTable, _ context: Context) -> Bool {
    guard context.peers[node].knowsRideThrough, context.peers[node].death != .shutdownNotice else { return false }
    return peers.report(of: node, context).map { $0.state == .master || $0.awaitsReturn } ?? true
  }

  /// Returns the time that a returning old master gets to finish its hold-down and request the group.
  static func grace(_ context: Context) -> Duration { context.timing.detectionTime() + Timing.phaseDeadline }

  /// Returns the extra time that a restarted agent gets with a quorum. It may not ask for votes for as long as its
  /// stored timeout, which may have grown to the maximum.
  private static func muteness(_ settings: GroupSettings) -> Duration {
    settings.safety == .quorum ? AdaptiveTimeout.longest : .zero
  }

  /// Makes the provisional takeover final if its time is up, the old master will not return or this node is in
  /// maintenance.
  ///
  /// - Parameter offeredTo: The node to which the group is being handed over.
  mutating func review(offeredTo: Int?, _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) {
    guard var current = tenure else { return }
    guard settings.rideThrough > .zero, let node = pass.context.ids.firstIndex(of: current.oldMaster) else {
      return end(.reloaded, settings, &pass)
    }
    guard offeredTo != node else { return }
    guard Self.mayReturn(node, peers, pass.context) else { return end(.declined, settings, &pass) }
    guard !pass.context.isInMaintenance else { return end(.moved, settings, &pass) }
    if !current.isHeard, pass.now < current.deadline, pass.context.peers[node].isAlive {
      let wait: Duration = Self.grace(pass.context) + (peers[node].hasRestarted ? Self.muteness(settings) : .zero)
      (current.isHeard, current.deadline) = (true, max(current.deadline, pass.now + wait))
      tenure = current
    }
    if pass.wait(for: .rideThrough, until: current.deadline) == .over { end(.timeout, settings, &pass) }
  }

  /// Makes a provisional takeover final, and logs the cause.
  mutating func end(_ cause: RideThroughStep.Cause, _ settings: GroupSettings, _ pass: inout Pass) {
    guard let former = tenure.take() else { return }
    claim = cause == .moved ? Claim(node: former.oldMaster, deadline: former.deadline) : nil
    pass.journal(.rideThrough(group: settings.name, node: former.name, .final(cause)))
    pass.tellPeers()
  }

  /// Ends the provisional takeover if the group has been handed back to the old master.
  mutating func handedOver(to node: Int, _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) {
    guard let former = tenure, former.oldMaster == pass.context.ids[node] else { return }
    tenure = nil
    let wasCutOff: Bool =
      peers[node].record?.servesOn?.hadTraffic == true && pass.context.peers[node].hadTraffic == false
    let span: Duration = pass.now - former.since
    pass.journal(
      .rideThrough(group: settings.name, node: former.name, wasCutOff ? .cutOff(for: span) : .returned(after: span))
    )

  }

  /// Lets the kernel reset unknown connections again, unless a takeover is provisional.
  mutating func stopHolding(_ settings: GroupSettings, _ pass: inout Pass) {
    guard isHolding, tenure == nil else { return }
    isHolding = false
    pass.emit(.holdClients(settings.virtualAddresses, for: nil))
  }

  mutating func reviewBar(isMaster: Bool, _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) {
    guard let node = limit.review(isMaster: isMaster, peers, &pass) else { return }
    if tenure?.oldMaster == pass.context.ids[node] { tenure = nil }
    pass.journal(.rideThrough(group: settings.name, node: pass.context.names[node], .final(.barred)))
    pass.tellPeers()
  }
}
