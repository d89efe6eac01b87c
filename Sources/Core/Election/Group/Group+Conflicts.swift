// What a group does when a host outside the cluster answers for one of its VIPs.

import Base
import Settings

extension Group {
  /// Handles another host's claim to one of the group's VIPs.
  mutating func addressClaimed(_ claim: AddressConflict, _ pass: inout Pass) {
    guard settings.virtualAddresses.contains(where: { $0.address == claim.address }), !isEcho(pass.context) else {
      return
    }
    guard var holding = state.holding else {
      return addresses.note(claim, prevents: yields(pass.context) && publicState != .fault)
    }
    let isNew: Bool = holding.conflicts.note(claim, settings.delivery.announcement, at: pass.now)
    state.enter(.holding(holding))
    guard isNew else { return }
    report(claim, &pass)
    guard yields(pass.context) else { return }
    handovers.current = nil
    addresses.yield(to: claim, rule: settings.delivery.onConflict, peers, pass.context)
    release(next: .fault(.addressFailure(claim.description)), &pass)
  }

  /// Whether an address conflict may be a stale packet, which the old master sent before the group moved.
  private func isEcho(_ context: Context) -> Bool {
    switch state {
    case .master: context.now - since < Timing.echo
    case .backup(let backup):
      // A node that found no master when it left `init` has seen no move, so the packet cannot be stale.
      backup.masterlessSince.map { start in
        !(start == since && [.listened, .peersHeard].contains(reason)) && context.now - start < Timing.echo
      } ?? true
    case .initial, .fault: false
    }
  }

  /// Whether this node gives up the group when another host answers for a VIP. A node without an address of its own
  /// always does, because it cannot hear its peers and the answer may come from one. A VRRP group never does.
  func yields(_ context: Context) -> Bool {
    if case .vrrp = election { false } else { settings.delivery.onConflict == .yield || context.reachSince == nil }
  }

  private func report(_ claim: AddressConflict, _ pass: inout Pass) {
    pass.journal(.group(settings.name, .addressClaimed(claim, yields: yields(pass.context))))
    guard settings.hooks[.conflict] != nil else { return }
    let reason = Reason.ineligible(.addressFailure(claim.description))
    let transition = Transition(
      from: publicState,
      to: publicState,
      term: terms.current,
      reason: reason,
      hook: .conflict
    )
    pass.emit(.notifyHook(group: id, transition))
  }

  /// Checks for duplicate addresses while this node listens or waits anyway. A node that would not yield checks once it
  /// holds the VIPs.
  func askForOwners(_ pass: inout Pass) {
    if yields(pass.context), settings.supports(.announce) {
      pass.emit(.askForOwners(group: id, settings.virtualAddresses))
    }
  }

  /// Leaves the group to a foreign host that has answered for a VIP while no node held it.
  /// Docs/Design/Election.md#address-conflicts
  mutating func decideForeignOwner(_ pass: inout Pass) -> RuleResult {
    guard let claim = addresses.takeEarlyConflict() else { return .settled }
    report(claim, &pass)
    addresses.yield(to: claim, rule: settings.delivery.onConflict, peers, pass.context)
    return .changed
  }
}
