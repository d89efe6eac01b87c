// What a database says about its role beyond "primary" or "replica". From it the election tells a promotion from a
// restart, and the later of two promotions from the earlier.

import Base

/// One answer of a database server.
package struct RoleEvidence: Hashable, Codable, Sendable {
  package enum Role: String, Hashable, Codable, Sendable {
    case primary, replica
    /// One of several servers that accept writes, as in Galera.
    case writer
  }

  /// The server's own record of promotions.
  package enum History: Hashable, Codable, Sendable {
    /// PostgreSQL's. Timelines compare only within one database system.
    case timeline(UInt32, system: UInt64)
    /// Redis'. `promotedFrom` is the id under which this running server was a replica.
    case replicationID(UInt64, promotedFrom: UInt64?)

    /// Whether a promotion lies between another history and this one.
    package func isLater(than other: History) -> Bool {
      switch (self, other) {
      case (.timeline(let own, let system), .timeline(let theirs, let otherSystem)):
        system == otherSystem && own > theirs
      case (.replicationID(_, let origin), .replicationID(let theirs, _)): origin == theirs
      default: false
      }
    }

    /// Whether both servers are on the same branch, as a replica and its primary are.
    package func isSameBranch(as other: History) -> Bool {
      guard case (.replicationID(let own, _), .replicationID(let theirs, _)) = (self, other) else {
        return self == other
      }
      return own == theirs
    }
  }

  package var role: Role
  /// Tells one run of the server from the next: a hash, or the second of its start.
  package var instance: UInt64?
  package var history: History?
  /// Whether a replica is connected to its source.
  package var isReplicating: Bool
  /// Whether it replicates on top of writes of its own, as MySQL does. The others discard theirs.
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
    // An answer without `instance` had no word on the origin either.
    return origin != former && (earlier.role == .replica || earlier.instance != nil)
  }

  /// MySQL's start is the difference of two answers in whole seconds, and so may vary by this much.
  static let tolerance: UInt64 = 2

  package func isSameInstance(as other: RoleEvidence) -> Bool {
    guard let instance, let former = other.instance else { return false }
    return max(instance, former) - min(instance, former) <= Self.tolerance
  }

  /// A server's text as a number for `instance` and `history`.
  package static func hash(_ text: some StringProtocol) -> UInt64 { fnv1a(Array(text.utf8)) }
}

/// A question that the probe's login may have no right to ask. A refusal is a warning, and fills the server's log, so
/// the question is then left out for a while.
struct OptionalQuestion {
  private(set) var warning: String?
  private var pause = 0

  private static let attemptsAfterRefusal = 200

  /// Whether to ask in this attempt.
  mutating func isDue() -> Bool {
    guard pause > 0 else { return true }
    pause -= 1
    return false
  }

  mutating func noteAnswer() { warning = nil }

  mutating func noteRefusal(_ warning: String) { (self.warning, pause) = (warning, Self.attemptsAfterRefusal) }
}
