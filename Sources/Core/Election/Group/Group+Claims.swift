// Another host, which is none of the cluster's, answers for an address that is held here: somebody gave it the address by hand,
// or it is a leftover. Who is right only a person can tell, so the operator says beforehand who goes on.

import Base

/// What a master does about another host that has one of its addresses.
package enum ConflictRule: String, Hashable, Sendable, CaseIterable, Codable {
  /// It goes on, and says so.
  case keep
  /// It gives the group up, and tries again later.
  case yield
}

/// A host that says that it has an address.
package struct AddressClaim: Hashable, Sendable, CustomStringConvertible, Codable {
  package let address: IPAddress
  /// Such as its MAC address.
  package let owner: String

  package init(address: IPAddress, owner: String) { (self.address, self.owner) = (address, owner) }

  package var description: String { "\(owner) answers for \(address), too" }
}

extension Group {
  /// How many other hosts are told apart.
  private static let mostClaims = 16
  /// For how long another host counts after it was heard. Each round of announcements asks again.
  private var claimLifetime: Duration { settings.announcement.refresh * 3 }

  /// Takes that another host says that it has an address of the group.
  mutating func addressClaimed(_ claim: AddressClaim, _ context: Context, _ outbox: inout Outbox) {
    guard settings.virtualAddresses.contains(where: { $0.address == claim.address }), !isEcho(context) else { return }
    guard case .holding(let holding) = phase else {
      foreignOwner?.unanswered = 0
      if yields(context), publicState != .fault { earlyClaim = claim }
      return
    }
    var current = holding.claims.filter { context.now - $0.value < claimLifetime }
    let isNews = current[claim] == nil
    // Somebody may make up as many as he likes.
    guard !isNews || current.count < Self.mostClaims else { return }
    current[claim] = context.now
    updateHolding { $0.claims = current }
    guard isNews else { return }
    report(claim, context, &outbox)
    guard yields(context) else { return }
    handover = nil
    pause(for: claim, context)
    release(next: .fault(.addressFailure(claim.description)), &outbox)
  }

  /// Whether what is heard now may be the old master's: said before the group moved, and read only now.
  private func isEcho(_ context: Context) -> Bool {
    switch state {
    case .master: context.now - since < Timing.echo
    case .backup(let backup):
      // One that has just begun to take part, and found no master, has missed no move.
      backup.masterlessSince.map { start in
        !(start == since && [.listened, .peersHeard].contains(reason)) && context.now - start < Timing.echo
      } ?? true
    case .initial, .fault: false
    }
  }

  /// Whether this node gives way to another host that has an address. Without an own address it cannot hear the others, and whoever
  /// answers may be one of them. With VRRP, advertisements alone decide.
  func yields(_ context: Context) -> Bool {
    settings.vrrp == nil && (settings.onConflict == .yield || context.reachSince == nil)
  }

  private func report(_ claim: AddressClaim, _ context: Context, _ outbox: inout Outbox) {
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

  // MARK: Before a takeover

  /// Asks the neighbours whether anybody has the addresses, while this node listens or waits anyway. One that keeps them whoever
  /// answers asks when it has them.
  func askForOwners(_ context: Context, _ outbox: inout Outbox) {
    if yields(context) { outbox.effects.append(.askForOwners(group: id, settings.virtualAddresses)) }
  }

  /// Leaves the group alone when another host has answered for it while no node of the cluster holds it. Whether that is so.
  mutating func leaveToOwner(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let claim = earlyClaim else { return false }
    earlyClaim = nil
    report(claim, context, &outbox)
    pause(for: claim, context)
    return true
  }

  /// The hosts that have answered of late.
  func claims(at now: Instant) -> [AddressClaim] {
    guard case .holding(let holding) = phase, !holding.claims.isEmpty else { return [] }
    return holding.claims.filter { now - $0.value < claimLifetime }.keys.sorted {
      ("\($0.address)", $0.owner) < ("\($1.address)", $1.owner)
    }
  }
}
