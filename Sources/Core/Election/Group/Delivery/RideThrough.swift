// A takeover may follow a mere hiccup of the master, so it is provisional at first. Docs/Design/Election.md#ride-through
//
//     old master                          successor
//     stalls, or is cut off               holds the clients, takes over
//     keeps its sockets      ◄──────────  master, has displaced the old one
//     request                ──────────►  hands over as usual

import Base
import Heartbeats
import Settings

/// Both roles of one node in a group's ride-through.
struct RideThrough: Hashable, Codable, Sendable {
  private var standIn = StandIn()
  /// Whether this node keeps its sockets and wants the group back.
  private(set) var awaitsReturn = false

  /// The old master that this node stands in for, or has barred.
  var displaced: Displacement? { standIn.displaced }
  var isProvisional: Bool { standIn.isProvisional }

  // MARK: As the old master

  /// A killed agent cannot know which groups it served. A master that has not displaced this node corrects that.
  mutating func noteRestart(_ settings: GroupSettings) { awaitsReturn = settings.rideThrough > .zero }

  /// This master lets go through no decision of its own. A provisional one has no claim: the older connections are
  /// elsewhere.
  mutating func noteInterruption(_ settings: GroupSettings, _ pass: inout Pass) {
    guard settings.rideThrough > .zero, !standIn.isProvisional else { return }
    setAwaiting(true, settings, &pass)
  }

  /// Whether a master stands in for this node, which wants the group back.
  func isInvited(by master: Int, _ peers: PeerTable, _ context: Context) -> Bool {
    awaitsReturn && peers.standsInForThisNode(master, context)
  }

  /// Gives up the return of a node that is not master, once the move is final or the node cannot take the group in
  /// time.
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

  mutating func noteTakeover(
    from oldMaster: Int?,
    _ handovers: Handovers,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ pass: inout Pass
  ) {
    // A node that waits for the group itself has the older connections.
    guard !awaitsReturn else { return }
    // A move that needed the operator is final.
    guard !handovers.policy.lists(pass.here, settings, pass.context) else { return }
    standIn.begin(after: oldMaster, handovers, settings, peers, &pass)
  }

  func hasSeenStandIn(at now: Instant) -> Bool { standIn.hasClaim(at: now) }

  func standsIn(for node: WireID) -> Bool { displaced == Displacement(node: node, isBarred: false) }

  /// Whether a manual handover had suspended this node's failback before it stood in for that node. That holds again
  /// after the node's return.
  func wasPreemptionHeld(beforeStandingInFor node: WireID) -> Bool { standsIn(for: node) && standIn.wasPreemptionHeld }

  mutating func handedOver(to node: Int, _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) {
    standIn.handedOver(to: node, settings, peers, &pass)
  }

  // MARK: In either role

  /// Ends a provisional takeover, or the wait for one's end, when the move has become final.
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

  /// This node is master, and the kernel has been asked for the addresses.
  mutating func notePromotion(because reason: Reason, _ settings: GroupSettings, _ pass: inout Pass) {
    if case .handedOverBy(_, .hiccup, _) = reason {
      pass.journal(.rideThrough(group: settings.name, node: pass.context.names[pass.here], .returned(after: nil)))
    }
    setAwaiting(false, settings, &pass)
  }

  /// Ends everything, since the group has other addresses or another name now, or is gone.
  mutating func abandon(_ former: GroupSettings, _ pass: inout Pass) {
    standIn.end(.reloaded, former, &pass)
    standIn.stopHolding(former, &pass)
    setAwaiting(false, former, &pass)
  }
}
