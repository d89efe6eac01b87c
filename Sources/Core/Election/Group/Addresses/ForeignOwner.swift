// A node that has yielded a group because another host answers for a VIP keeps checking whether that host is still
// there. Foreign hosts are told from nodes by MAC address, and that of an unheard node may be unknown, so the owner may
// turn out to be the cluster's master.

import Base
import Settings

/// Tracks the other host that answers for a VIP, while this node stays away from the group because of it.
struct ForeignOwner: Hashable, Codable, Sendable {
  /// The `on-conflict` setting at the time when the conflict was seen.
  private let rule: ConflictRule
  /// The nodes that had not been heard when the conflict was seen, and so may be the owner. Other nodes are not
  /// suspected, or two nodes would pass the group back and forth while a foreign host has the VIP.
  private let unheard: Set<String>
  /// When the VIPs are next checked for an owner. Unanswered checks are counted instead of timed, since a stalled agent
  /// sends none.
  private var askAt: Instant
  private var unanswered: Int = 0

  private static let spacing: Duration = .seconds(1)
  private static let mostUnanswered: Int = 3
  /// The longest time that a node yields to the other host. It then returns to `init`.
  static let longestPause: Duration = .seconds(60)

  init(rule: ConflictRule, _ peers: PeerTable, _ context: Context) {
    let silent: [Int] = peers.indices.filter { $0 != context.here && peers[$0].record == nil }
    (self.rule, unheard, askAt) = (rule, Set(silent.map { context.names[$0] }), context.now)
  }

  mutating func noteAnswer() { unanswered = 0 }

  /// Checks every second whether the other host still answers. Returns `.over` once this node need no longer yield.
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
