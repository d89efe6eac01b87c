import Base

/// A set of node indices, as a bit mask. A cluster has at most 16 nodes.
struct NodeSet: Hashable, Codable, Sendable {
  private var bits: UInt16 = 0

  mutating func insert(_ node: Int) { bits |= 1 << node }
  func contains(_ node: Int) -> Bool { bits & 1 << node != 0 }
}

/// The voters that grant a group to this node.
struct Support: Hashable, Codable, Sendable {
  /// The nodes that have promised their vote to this node, possibly including itself.
  var nodes = NodeSet()
  /// The ID of the etcd lease under which the arbiter has granted its vote; nil without that vote.
  var arbiterLease: UInt64?

  /// Until when the arbiter's vote counts; nil when it does not.
  func arbitratedUntil(_ lease: ArbiterLease?) -> Instant? {
    guard let lease, arbiterLease == lease.id else { return nil }
    return lease.ends
  }
}
