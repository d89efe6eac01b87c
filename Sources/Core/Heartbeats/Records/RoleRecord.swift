// What nodes tell each other about their databases, and which of two primaries was promoted later. Both sides compare
// the same two records, so they reach the same verdict without a clock.

import Base
import Health

/// What one node says of its database server in a group that follows a primary.
package struct RoleRecord: Hashable, Codable, Sendable {
  package enum Role: UInt8, Hashable, Codable, Sendable, CaseIterable {
    /// The server does not answer, or cannot serve.
    case unknown = 0
    case replica = 1
    case primary = 2
    /// One of several servers that accept writes.
    case writer = 3
  }

  /// How a promotion is known to be the later one.
  package enum Proof: Hashable, Sendable {
    /// An operator has declared this server the true primary with `baton handover --force`.
    case forced
    case timeline
    case replicationID
    /// The node saw its own server still as a replica after it had heard that the other server was primary.
    case observation
  }

  package var role: Role
  /// An ID for the server's current period as primary. The period lasts through failures and restarts, until the server
  /// is a replica or is promoted again.
  package var tenure: UInt32?
  package var history: RoleEvidence.History?
  /// Whether a replica is connected to its source.
  package var isReplicating = false
  /// The ID of the receiver's period as primary that is known to have begun before the sender's.
  package var supersedes: UInt32?
  /// Whether an operator began this period as primary with `baton handover --force`.
  package var isForced = false
  /// Whether the sender has held the VIPs during its server's current period as primary.
  package var hasServed = false
  /// The node whose server is known to have been promoted later.
  package var supersededBy: WireID?
  /// The node that a pending `baton handover --force` on the sender declares to have the true primary.
  package var forces: WireID?

  package init(role: Role) { self.role = role }

  /// The encoded size of the record in bytes, without the block's type and length.
  package static let size = 35

  /// Returns the evidence that this server was promoted after `other`; nil if it was not, or if nothing shows it.
  package func proof(over other: RoleRecord) -> Proof? {
    guard tenure != nil, other.tenure != nil else { return nil }
    if isForced, supersedes == other.tenure { return .forced }
    if other.isForced, other.supersedes == tenure { return nil }
    if let history, let theirs = other.history {
      if theirs.isLater(than: history) { return nil }
      if history.isLater(than: theirs) {
        if case .timeline = history { return .timeline }
        return .replicationID
      }
    }
    return supersedes == other.tenure ? .observation : nil
  }

  /// Whether this primary keeps the VIPs against another; nil when nothing tells them apart.
  package func prevails(over other: RoleRecord) -> Bool? {
    guard role == .primary, other.role == .primary else { return nil }
    if proof(over: other) != nil { return true }
    if other.proof(over: self) != nil { return false }
    return (supersededBy == nil) == (other.supersededBy == nil) ? nil : supersededBy == nil
  }
}
