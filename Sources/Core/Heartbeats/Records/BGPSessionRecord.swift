/// A node's count of BGP sessions, in a group's record.
package struct BGPSessionRecord: Hashable, Codable, Sendable {
  package let established: UInt8
  package let missing: UInt8
  /// Whether the sender's BGP sessions count towards its rank, as they do if every node that it hears sends this
  /// record. The sender decides that, so nodes that hear different peers still compute the same order.
  package let isRanked: Bool
  /// Whether the sender is in a split brain, and has frozen these counts until one of the masters has yielded.
  package var isPinned: Bool

  package init(established: UInt8, missing: UInt8, isRanked: Bool, isPinned: Bool = false) {
    (self.established, self.missing, self.isRanked, self.isPinned) = (established, missing, isRanked, isPinned)
  }

  /// The number of missing BGP sessions that lower the rank. It is 0 for a node without any established one, since all
  /// such nodes are equally unreachable.
  package var deficit: Int { isRanked && established > 0 ? Int(missing) : 0 }

  /// Whether the other node has both more established and fewer missing BGP sessions. A router that only one node's
  /// configuration has, and that has no BGP session, makes no difference to clients.
  package func isBehind(_ other: BGPSessionRecord?) -> Bool {
    guard let other, other.isRanked else { return false }
    return deficit > other.deficit && established < other.established
  }
}
