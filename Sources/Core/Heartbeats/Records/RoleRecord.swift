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
    /// An operator has said so.
    case forced
    case timeline
    case replicationID
    /// The node saw its server as a replica after it had heard of the other's tenure.
    case observation
  }

  package var role: Role
  /// Names the server's time as primary. It lasts through failures and restarts, until the server is a replica or is
  /// promoted again.
  package var tenure: UInt32?
  package var history: RoleEvidence.History?
  /// Whether a replica is connected to its source.
  package var isReplicating = false
  /// The receiver's tenure that preceded this one.
  package var supersedes: UInt32?
  /// Whether an operator began this tenure.
  package var isForced = false
  /// Whether the sender has been master in this tenure.
  package var hasServed = false
  /// The node whose server is known to have been promoted later.
  package var supersededBy: WireID?
  /// The node whose server an operator, who waits at the sender, declares the true primary.
  package var forces: WireID?

  package init(role: Role) { self.role = role }

  /// The bytes of its block's value.
  package static let size = 35

  /// Why this server was promoted after the receiver's; nil if it was not, or if nothing shows it.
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
