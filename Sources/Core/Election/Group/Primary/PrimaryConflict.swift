// Two primaries accept writes that one of them will lose. A switchover may overlap them for a moment, and only that is
// no alarm.

import Base
import Heartbeats

/// Whether several servers of a group are primary.
package struct PrimaryConflict: Hashable, Codable, Sendable {
  /// The positions of the nodes whose servers are primary; none in a cluster with several writers.
  package private(set) var primaries: [Int] = []
  /// Whether several have been for longer than a switchover takes.
  package private(set) var isCritical = false
  private var since: Instant?

  /// Each side also needs a probe interval to notice its change.
  private static let switchover: Duration = .seconds(5)
  /// Sentinel demotes the old primary 10 to 20 s after the promotion.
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
      if isCritical { pass.journal(.primary(group: group, .conflictEnded)) }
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
    pass.journal(.primary(group: group, .conflict(primaries.map { pass.context.names[$0] })))
  }
}
