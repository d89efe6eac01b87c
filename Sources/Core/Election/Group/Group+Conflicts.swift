// What a group does when a host outside the cluster answers for one of its VIPs.

import Base
import Settings

extension Group {
  /// Handles another host's claim to one of the group's VIPs.
  mutating func addressClaimed(_ claim: AddressConflict, _ context: Context, _ outbox: inout Outbox) {
    guard settings.virtualAddresses.contains(where: { $0.address == claim.address }), !isEcho(context) else { return }
    guard var holding = state.holding else {
      return addresses.note(claim, prevents: yields(context) && publicState != .fault)
    }
    let isNew: Bool = holding.conflicts.note(claim, settings.delivery.announcement, at: context.now)
    state.enter(.holding(holding))
    guard isNew else { return }
    report(claim, context, &outbox)
    guard yields(context) else { return }
    handovers.current = nil
    addresses.yield(to: claim, rule: settings.delivery.onConflict, peers, context)
    release(next: .fault(.addressFailure(claim.description)), &outbox)
  }

  /// Whether what is heard now may be the old master's: said before the group moved, and read only now.
  private func isEcho(_ context: Context) -> Bool {
    switch state {
    case .master: context.now - since < Timing.echo
    case .backup(let backup):
      // A node that has just begun to take part, and found no master, has missed no move.
      backup.masterlessSince.map { start in
        !(start == since && [.listened, .peersHeard].contains(reason)) && context.now - start < Timing.echo
      } ?? true
    case .initial, .fault: false
    }
  }

  /// Whether this node gives way to another host that has an address. Without an own address it cannot hear the others,
  /// and the host that answers may be one of them. With VRRP, advertisements alone decide.
  func yields(_ context: Context) -> Bool {
    if case .vrrp = election { false } else { settings.delivery.onConflict == .yield || context.reachSince == nil }
  }

  private func report(_ claim: AddressConflict, _ context: Context, _ outbox: inout Outbox) {
    outbox.journal(.addressClaimed(group: settings.name, claim, yields: yields(context)))
    guard settings.hooks[.conflict] != nil else { return }
    let reason = Reason.ineligible(.addressFailure(claim.description))
    let transition = Transition(
      from: publicState,
      to: publicState,
      term: terms.current,
      reason: reason,
      hook: .conflict
    )
    outbox.effects.append(.notifyHook(group: id, transition))
  }

  /// Checks for duplicate addresses while this node listens or waits anyway. A node that would not yield checks once it
  /// holds the VIPs.
  func askForOwners(_ context: Context, _ outbox: inout Outbox) {
    if yields(context), settings.supports(.announce) {
      outbox.effects.append(.askForOwners(group: id, settings.virtualAddresses))
    }
  }

  /// Leaves the group alone when another host has answered for it while no node of the cluster holds it. Whether that
  /// is so.
  mutating func leaveToOwner(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let claim = addresses.takeEarlyConflict() else { return false }
    report(claim, context, &outbox)
    addresses.yield(to: claim, rule: settings.delivery.onConflict, peers, context)
    return true
  }
}
