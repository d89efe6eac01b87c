// Detects two primary databases, which accept writes that one of them will lose. A brief overlap during a switchover
// raises no alarm.

import Base
import Heartbeats

/// Tracks whether several database servers of a group are primary at once.
package struct PrimaryConflict: Hashable, Codable, Sendable {
  /// The indices of the nodes whose database is primary; empty in a multi-writer cluster such as Galera.
  package private(set) var primaries: [Int] = []
  /// Whether several databases have been primary for longer than a switchover takes.
  package private(set) var isCritical = false
  private var since: Instant?

  /// How long two primaries may overlap in a switchover. One probe interval is added, for the nodes to notice.
  private static let switchover: Duration = .seconds(5)
  /// The overlap allowed for Redis, whose Sentinel demotes the old primary 10 to 20 s after the promotion.
  private static let sentinelSwitchover: Duration = .seconds(20)

  mutating func review(
    _ roles: [RoleRecord.Role],
    records: [RoleRecord?],
    interval: Duration,
    in group: String,
    _ pass: inout Pass
  ) {
    primaries = roles.contains(.writer) ? [] : roles.indices.filter { roles[$0] == .primary }
    guard primaries.count > 1 else {
      if isCritical { pass.journal(.group(group, .primary(.conflictEnded))) }
      (isCritical, since) = (false, nil)
      return
    }
    let start: Instant = since ?? pass.now
    since = start
    let claims: [RoleRecord] = primaries.compactMap { records[$0] }
    let isRedisSwitchover: Bool = claims.contains { one in claims.contains { one.proof(over: $0) == .replicationID } }
    let end: Instant = start + (isRedisSwitchover ? Self.sentinelSwitchover : Self.switchover) + interval
    guard !isCritical, pass.wait(for: .primaries, until: end) == .over else { return }
    isCritical = true
    pass.journal(.group(group, .primary(.conflict(primaries.map { pass.context.names[$0] }))))
  }
}
