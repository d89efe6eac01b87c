// A node that leaves a group to another host goes on asking for the address. Hosts are told from nodes by their MAC addresses, and
// that of a node which has not been heard may be unknown: so the owner may turn out to be the master.

import Base

/// The host that a group is left to.
struct ForeignOwner: Hashable, Codable, Sendable {
  let claim: AddressClaim
  /// What the configuration said when it was heard.
  let rule: ConflictRule
  /// The nodes that had not been heard then. One that had is not suspected: two nodes would pass the group back and forth beside a
  /// real owner.
  let unheard: Set<String>
  /// When it is asked next, and how many questions are unanswered. They are counted, since an agent that was away has asked nothing.
  var askAt: Instant
  var unanswered: Int = 0

  static let spacing: Duration = .seconds(1)
  static let mostUnanswered: Int = 3
  /// After this time the node begins anew, as at its start.
  static let longestPause: Duration = .seconds(60)
}

extension Group {
  /// Leaves the group to a host that has one of its addresses.
  mutating func pause(for claim: AddressClaim, _ context: Context) {
    let unheard: [Int] = peers.indices.filter { $0 != context.here && peers[$0].record == nil }
    foreignOwner = ForeignOwner(
      claim: claim,
      rule: settings.onConflict,
      unheard: Set(unheard.map { context.names[$0] }),
      askAt: context.now
    )
    addressPause.refuse(because: claim.description, until: context.now + ForeignOwner.longestPause)
  }

  /// Asks for the owner when that is due. Whether the reason for leaving the group to it is gone.
  mutating func resolveForeignOwner(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let owner = foreignOwner else { return false }
    if let master = incumbent(context), owner.unheard.contains(context.names[master]) { return true }
    if owner.rule == .yield, settings.onConflict == .keep { return true }
    if wait(for: .foreignOwner, until: owner.askAt, context) { return false }
    guard owner.unanswered < ForeignOwner.mostUnanswered else { return true }
    let next: Instant = context.now + ForeignOwner.spacing
    foreignOwner?.askAt = next
    foreignOwner?.unanswered = owner.unanswered + 1
    outbox.effects.append(.askForOwners(group: id, settings.virtualAddresses))
    _ = wait(for: .foreignOwner, until: next, context)
    return false
  }
}
