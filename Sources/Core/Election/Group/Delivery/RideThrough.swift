// A takeover may follow a mere hiccup of the master, so it is provisional at first.
// Docs/Design/Election.md#ride-through
//
//     old master                          successor
//     stalls, or is cut off               holds the clients, takes over
//     keeps its sockets      ◄──────────  master, has displaced the old one
//     request                ──────────►  hands over as usual

import Base
import Heartbeats
import Settings

/// The state of a group's ride-through on this node, both as the old master and as the provisional successor.
struct RideThrough: Hashable, Codable, Sendable {
  private var standIn = StandIn()
  /// Whether this node has lost the group in a hiccup, keeps its sockets and wants the group back.
  private(set) var awaitsReturn = false

  /// The old master from which this node has taken over provisionally, or which it has barred for crashing.
  var displaced: Displacement? { standIn.displaced }
  var isProvisional: Bool { standIn.isProvisional }

  // MARK: As the old master

  /// Makes an agent that was killed and restarted ask for the group back, since it cannot know whether it served it.
  /// The wish is dropped when a master turns out not to have displaced this node.
  mutating func noteRestart(_ settings: GroupSettings) { awaitsReturn = settings.rideThrough > .zero }

  /// Records that this master has lost the group involuntarily and wants it back. A provisional master does not ask for
  /// it back, since the older connections are on another node.
  mutating func noteInterruption(_ settings: GroupSettings, _ pass: inout Pass) {
    guard settings.rideThrough > .zero, !standIn.isProvisional else { return }
    setAwaiting(true, settings, &pass)
  }

  /// Whether this node wants the group back, and the given master reports a provisional takeover from this node.
  func isInvited(by master: Int, _ peers: PeerTable, _ context: Context) -> Bool {
    awaitsReturn && peers.standsInForThisNode(master, context)
  }

  /// Stops waiting to get the group back, once the move is final or this node cannot take the group in time.
  private mutating func reviewReturn(
    _ ineligibility: Ineligibility?,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ pass: inout Pass
  ) {
    let master: Int? = peers.newest(of: peers.servingMasters(pass.context))
    let isFinal: Bool = master.map { !isInvited(by: $0, peers, pass.context) } ?? false
    guard isFinal || settings.rideThrough == .zero || ineligibility?.endsWithHiccup == false else { return }
    setAwaiting(false, settings, &pass)
  }

  private mutating func setAwaiting(_ isOn: Bool, _ settings: GroupSettings, _ pass: inout Pass) {
    guard awaitsReturn != isOn else { return }
    awaitsReturn = isOn
    pass.emit(.keepSockets(group: settings.name, isOn))
    pass.tellPeers()
  }

  // MARK: As the successor

  mutating func beginStandingIn(
    after oldMaster: Int?,
    _ handovers: Handovers,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ pass: inout Pass
  ) {
    // A node that awaits the group's return has the older connections itself, so its takeover is not provisional.
    guard !awaitsReturn else { return }
    // A takeover by a `handover-only` node needed the operator, and is therefore final.
    guard !handovers.policy.lists(pass.here, settings, pass.context) else { return }
    standIn.begin(after: oldMaster, handovers, settings, peers, &pass)
  }

  func hasSeenStandIn(at now: Instant) -> Bool { standIn.hasClaim(at: now) }

  func standsIn(for node: WireID) -> Bool { displaced == Displacement(node: node, isBarred: false) }

  /// Whether a manual handover had suspended this node's failback before it provisionally took over from `node`. The
  /// suspension applies again once that node has the group back.
  func wasPreemptionHeld(beforeStandingInFor node: WireID) -> Bool { standsIn(for: node) && standIn.wasPreemptionHeld }

  mutating func handedOver(to node: Int, _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) {
    standIn.handedOver(to: node, settings, peers, &pass)
  }

  // MARK: In either role

  /// Ends this node's provisional takeover, or its wait to get the group back, when the move has become final.
  ///
  /// - Parameter ineligibility: Needed only while `awaitsReturn`.
  mutating func review(
    isMaster: Bool,
    keepsAddresses: Bool,
    _ ineligibility: Ineligibility?,
    _ handovers: inout Handovers,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ pass: inout Pass
  ) {
    if isMaster {
      let successor: Int? = handovers.current?.phase == .offer ? handovers.current?.peer : nil
      standIn.review(offeredTo: successor, settings, peers, &pass)
    } else {
      if standIn.wasPreemptionHeld { handovers.isPreemptionHeld = true }
      standIn.end(.moved, settings, &pass)
      if let master = peers.incumbent(pass.context) {
        standIn.note(peers[master].record?.displaced, settings, at: pass.now)
      }
      if awaitsReturn { reviewReturn(ineligibility, settings, peers, &pass) }
    }
    standIn.reviewBar(isMaster: isMaster, settings, peers, &pass)
    if !keepsAddresses { standIn.stopHolding(settings, &pass) }
  }

  /// Ends the wait to get the group back, once this node is master and has asked the kernel to add the VIPs.
  mutating func notePromotion(because reason: Reason, _ settings: GroupSettings, _ pass: inout Pass) {
    if case .handedOverBy(_, .hiccup, _) = reason {
      pass.journal(.rideThrough(group: settings.name, node: pass.context.names[pass.here], .returned(after: nil)))
    }
    setAwaiting(false, settings, &pass)
  }

  /// Ends the ride-through, because a reload has changed the group's VIPs or name, or removed the group.
  mutating func abandon(_ former: GroupSettings, _ pass: inout Pass) {
    standIn.end(.reloaded, former, &pass)
    standIn.stopHolding(former, &pass)
    setAwaiting(false, former, &pass)
  }
}
