// A takeover may follow a mere hiccup of the master, so it is provisional at first. Docs/Design/Election.md,
// "Ride-through".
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
  mutating func noteInterruption(_ settings: GroupSettings, _ outbox: inout Outbox) {
    guard settings.rideThrough > .zero, !standIn.isProvisional else { return }
    setAwaiting(true, settings, &outbox)
  }

  /// Whether a master stands in for this node, which wants the group back.
  func isInvited(by master: Int, _ peers: PeerTable, _ context: Context) -> Bool {
    awaitsReturn && peers[master].record?.displaced == Displacement(node: context.ids[context.here], isBarred: false)
  }

  /// Gives up the return of a node that is not master, once the move is final or the node cannot take the group in
  /// time.
  private mutating func reviewReturn(
    _ ineligibility: Ineligibility?,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    let master: Int? = peers.newest(of: peers.servingMasters(context))
    let isFinal: Bool = master.map { !isInvited(by: $0, peers, context) } ?? false
    guard isFinal || settings.rideThrough == .zero || ineligibility?.endsWithHiccup == false else { return }
    setAwaiting(false, settings, &outbox)
  }

  private mutating func setAwaiting(_ isOn: Bool, _ settings: GroupSettings, _ outbox: inout Outbox) {
    guard awaitsReturn != isOn else { return }
    awaitsReturn = isOn
    outbox.effects.append(.keepSockets(group: settings.name, isOn))
    outbox.isDirty = true
  }

  // MARK: As the successor

  mutating func noteTakeover(
    from oldMaster: Int?,
    _ handovers: Handovers,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    // A node that waits for the group itself has the older connections.
    guard !awaitsReturn else { return }
    // A move that needed the operator is final.
    guard !handovers.policy.lists(context.here, settings, context) else { return }
    standIn.begin(after: oldMaster, handovers, settings, peers, context, &outbox)
  }

  func hasSeenStandIn(at now: Instant) -> Bool { standIn.hasClaim(at: now) }

  func standsIn(for node: WireID) -> Bool { displaced == Displacement(node: node, isBarred: false) }

  /// Whether the failback was held before this node stood in, and is to be held again.
  mutating func handedOver(
    to node: Int,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ context: Context,
    _ outbox: inout Outbox
  ) -> Bool {
    standIn.handedOver(to: node, settings, peers, context, &outbox)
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
    _ context: Context,
    _ alarms: inout Alarms,
    _ outbox: inout Outbox
  ) {
    if isMaster {
      let successor: Int? = handovers.current?.phase == .offer ? handovers.current?.peer : nil
      standIn.review(offeredTo: successor, settings, peers, context, &alarms, &outbox)
    } else {
      if standIn.wasPreemptionHeld { handovers.isPreemptionHeld = true }
      standIn.end(.moved, settings, &outbox)
      if let master = peers.incumbent(context) {
        standIn.observe(peers[master].record?.displaced, settings, at: context.now)
      }
      if awaitsReturn { reviewReturn(ineligibility, settings, peers, context, &outbox) }
    }
    standIn.reviewBar(isMaster: isMaster, settings, peers, context, &alarms, &outbox)
    if !keepsAddresses { standIn.stopHolding(settings, &outbox) }
  }

  /// This node is master, and the kernel has been asked for the addresses.
  mutating func notePromotion(
    because reason: Reason,
    _ settings: GroupSettings,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    if case .handedOverBy(_, .hiccup, _) = reason {
      outbox.journal(.rideThrough(group: settings.name, node: context.names[context.here], .returned(after: nil)))
    }
    setAwaiting(false, settings, &outbox)
  }

  /// Ends everything, since the group has other addresses or another name now, or is gone.
  mutating func abandon(_ former: GroupSettings, _ outbox: inout Outbox) {
    standIn.end(.reloaded, former, &outbox)
    standIn.stopHolding(former, &outbox)
    setAwaiting(false, former, &outbox)
  }
}
