// Details of a database's replication state. The election uses them to distinguish a promotion from a restart, and to
// decide which of two promotions is the later one.

import Base

/// The role, process identity and promotion history that a database server reported in one probe attempt.
package struct RoleEvidence: Hashable, Codable, Sendable {
  package enum Role: String, Hashable, Codable, Sendable {
    case primary, replica
    /// One of several servers that accept writes, as in Galera.
    case writer
  }

  /// The server's own record of promotions.
  package enum History: Hashable, Codable, Sendable {
    /// PostgreSQL's timeline. Timelines are comparable only if their database system identifiers are equal.
    case timeline(UInt32, system: UInt64)
    /// Redis' replication id. `promotedFrom` is the id under which this running server was a replica.
    case replicationID(UInt64, promotedFrom: UInt64?)

    /// Returns whether this history results from a promotion that happened after `other`.
    package func isLater(than other: History) -> Bool {
      switch (self, other) {
      case (.timeline(let own, let system), .timeline(let theirs, let otherSystem)):
        system == otherSystem && own > theirs
      case (.replicationID(_, let origin), .replicationID(let theirs, _)): origin == theirs
      default: false
      }
    }

    /// Returns whether both servers have the same timeline or replication id, as a replica and its primary do.
    package func isSameBranch(as other: History) -> Bool {
      guard case (.replicationID(let own, _), .replicationID(let theirs, _)) = (self, other) else {
        return self == other
      }
      return own == theirs
    }
  }

  package var role: Role
  /// Identifies one run of the server process, to detect restarts: a hash, or the start time in seconds.
  package var instance: UInt64?
  package var history: History?
  /// Whether a replica is connected to its source.
  package var isReplicating: Bool
  /// Whether the server keeps its own writes when it becomes a replica, as MySQL does. Other databases discard them.
  package var keepsOwnWrites = false

  package init(role: Role, instance: UInt64? = nil, history: History? = nil, isReplicating: Bool = false) {
    (self.role, self.instance, self.history, self.isReplicating) = (role, instance, history, isReplicating)
  }

  /// Whether the server has been promoted since an earlier answer. A restart is no promotion, even with a higher
  /// timeline: a fresh copy of the true primary has that too.
  package func isPromotion(after earlier: RoleEvidence) -> Bool {
    guard role == .primary else { return false }
    if earlier.role == .replica, isSameInstance(as: earlier) { return true }
    guard case (.replicationID(_, let origin?)?, .replicationID(_, let former)?) = (history, earlier.history) else {
      return false
    }
    // An earlier result without `instance` lacked `promotedFrom` too, so a difference from it proves no promotion.
    return origin != former && (earlier.role == .replica || earlier.instance != nil)
  }

  /// The seconds by which two readings of one server's start time may differ. MySQL's start time is computed from its
  /// clock and its uptime, both in whole seconds.
  static let tolerance: UInt64 = 2

  package func isSameInstance(as other: RoleEvidence) -> Bool {
    guard let instance, let former = other.instance else { return false }
    return max(instance, former) - min(instance, former) <= Self.tolerance
  }

  /// Hashes an identifier that the server reported into a number for `instance` or `history`.
  package static func hash(_ text: some StringProtocol) -> UInt64 { fnv1a(Array(text.utf8)) }
}

/// Tracks a query for which the probe's database user may lack the privilege. A refusal causes only a warning, and the
/// query is then skipped for a while so that refusals do not fill the server's log.
struct OptionalQuestion {
  private(set) var warning: String?
  private var pause = 0

  private static let attemptsAfterRefusal = 200

  /// Returns whether to send the query in this attempt, and counts down the pause after a refusal.
  mutating func isDue() -> Bool {
    guard pause > 0 else { return true }
    pause -= 1
    return false
  }

  mutating func noteAnswer() { warning = nil }

  mutating func noteRefusal(_ warning: String) { (self.warning, pause) = (warning, Self.attemptsAfterRefusal) }
}
