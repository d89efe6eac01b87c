import Base

/// Some of the nodes, by their positions; a cluster has 16 at most.
struct NodeSet: Hashable, Codable, Sendable {
  private var bits: UInt16 = 0

  mutating func insert(_ node: Int) { bits |= 1 << node }
  func contains(_ node: Int) -> Bool { bits & 1 << node != 0 }
}

/// The voters that grant a group to this node.
struct Support: Hashable, Codable, Sendable {
  /// The nodes that have promised it to this one, which may be among them.
  var nodes = NodeSet()
  /// The lease under which the arbiter has granted it.
  var arbiterLease: UInt64?

  /// Until when the arbiter's vote counts; nil when it does not.
  func arbitratedUntil(_ lease: ArbiterLease?) -> Instant? {
    guard let lease, arbiterLease == lease.id else { return nil }
    return lease.ends
  }
}
