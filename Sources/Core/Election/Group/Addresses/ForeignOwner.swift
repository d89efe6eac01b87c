// A node that leaves a group to another host goes on asking for the address. Hosts are told from nodes by their MAC
// addresses, and that of a node which has not been heard may be unknown: so the owner may turn out to be the master.

import Base
import Settings

/// The host that a group is left to.
struct ForeignOwner: Hashable, Codable, Sendable {
  /// What the configuration said when it was heard.
  private let rule: ConflictRule
  /// The nodes that had not been heard then. A node that had been heard is not suspected: two nodes would pass the
  /// group back and forth beside a real owner.
  private let unheard: Set<String>
  /// When it is asked next, and how many questions are unanswered. They are counted, since an agent that was away has
  /// asked nothing.
  private var askAt: Instant
  private var unanswered: Int = 0

  private static let spacing: Duration = .seconds(1)
  private static let mostUnanswered: Int = 3
  /// After this time the node begins anew, as at its start.
  static let longestPause: Duration = .seconds(60)

  init(rule: ConflictRule, _ peers: PeerTable, _ context: Context) {
    let silent: [Int] = peers.indices.filter { $0 != context.here && peers[$0].record == nil }
    (self.rule, unheard, askAt) = (rule, Set(silent.map { context.names[$0] }), context.now)
  }

  mutating func noteAnswer() { unanswered = 0 }

  /// Asks for the owner when that is due. The wait is over once there is no more reason to leave it the group.
  mutating func review(_ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) -> Wait {
    if let master = peers.incumbent(pass.context), unheard.contains(pass.context.names[master]) { return .over }
    if rule == .yield, settings.delivery.onConflict == .keep { return .over }
    if pass.wait(for: .foreignOwner, until: askAt) == .pending { return .pending }
    guard unanswered < Self.mostUnanswered else { return .over }
    askAt = pass.now + Self.spacing
    unanswered += 1
    pass.emit(.askForOwners(group: WireID(name: settings.name), settings.virtualAddresses))
    pass.wait(for: .foreignOwner, until: askAt)
    return .pending
  }
}
