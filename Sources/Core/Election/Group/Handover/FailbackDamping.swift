// A node that keeps losing a group serves badly, and each failback to it costs the clients two more moves. So it must be
// well for longer each time before it asks for the group. Docs/Design/Election.md, "Damping".

import Base
import Settings

/// The recent losses of one group on this node.
struct FailbackDamping: Hashable, Codable, Sendable {
  fileprivate var row = Damping()
  /// Whether this node has let go for a fault, and it is still open whether the group moves.
  fileprivate var isOpen: Bool = false

  var isActive: Bool { row.losses > 1 }

  func time(at now: Instant) -> Duration { row.end.map { now < $0 } == true ? row.time : .zero }

  /// Takes a change of state.
  mutating func note(_ reason: Reason, wasMaster: Bool, isMaster: Bool, isFault: Bool) {
    if wasMaster || isMaster { isOpen = !isMaster && isFault }
    switch reason {
    case .handedOverBy(_, .operator, _), .handedOverTo(_, .operator, _), .givenUp(.operator): row = Damping()
    default: break
    }
  }
}

extension Group {
  /// Whether a master that lets go for this reason has had a fault.
  func isLoss(_ reason: Reason, _ context: Context) -> Bool {
    switch reason {
    case .handedOverTo(_, let cause, _), .givenUp(let cause):
      [.probe, .degraded, .coverage, .unrouted].contains(cause)
    case .ineligible(.leaving), .ineligible(.maintenance), .ineligible(.notParticipating), .ineligible(.heldElsewhere):
      false
    case .ineligible, .late, .stoodStill, .leaseExpired, .noMajority, .yieldedToSuccessor, .yieldedToRouted,
      .yieldedUnheard:
      true
    // With VRRP, a move for a weight is a preemption.
    case .yielded: settings.vrrp != nil && effectivePriority(context) < settings.priorities[context.here] ?? 0
    default: false
    }
  }

  /// Counts a loss once another host has the group for good. A hiccup that is ridden through is none.
  mutating func settleDamping(_ context: Context, _ outbox: inout Outbox) {
    guard damping.isOpen, !delivery.rideThrough.awaitsReturn,
      !peers.masters(context).isEmpty || election.router(at: context.now) != nil
    else { return }
    damping.isOpen = false
    damping.row.note(at: context.now)
    guard damping.isActive, settings.preempt || !election.hasOneMaster else { return }
    outbox.journal(.damped(group: settings.name, losses: damping.row.losses, for: damping.row.time))
  }

  /// Until when this node's failback is damped; nil if it is not. The wait begins anew when its rank changes.
  func dampedUntil(_ context: Context) -> Instant? {
    var row: Damping = damping.row
    // The loss is counted at the end of this evaluation, and must not be forestalled.
    if damping.isOpen { row.note(at: context.now) }
    guard row.time > .zero, let end = row.end, context.now < end, let candidacy = promotion.candidacy else {
      return nil
    }
    // With VRRP, a master in trouble cannot offer the group, and of a foreign router nothing is known.
    if settings.vrrp != nil {
      guard let master = peers.incumbent(context).flatMap({ peers[$0].record }), master.isEligible, master.lacking == 0,
        master.effectivePriority >= master.priority
      else { return nil }
    }
    return min(max(candidacy.rankedSince, since) + row.time, end)
  }

  /// The end of the wait of a backup that would otherwise take the group, or join it; nil for any other node.
  func dampedFailback(_ context: Context) -> Instant? {
    guard publicState == .backup, let end = dampedUntil(context), context.now < end else { return nil }
    guard election.hasOneMaster else { return end }
    guard settings.preempt, !isFailbackHeld(context), let master = peers.incumbent(context),
      let record = peers[master].record
    else { return nil }
    return Rank(record, address: context.addresses[master]) < ownRank(context) ? end : nil
  }
}
