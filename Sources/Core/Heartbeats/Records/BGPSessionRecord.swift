/// A node's sessions in a group's record. Its presence says that the sender knows the rules that compare them.
package struct BGPSessionRecord: Hashable, Codable, Sendable {
  package let established: UInt8
  package let missing: UInt8
  /// Whether every node that the sender hears knows the rules. The sender decides that for its own rank, so nodes that
  /// hear different peers still compute the same order.
  package let isRanked: Bool
  /// Whether the sender has met another master, and reports the same sessions until one of them has yielded.
  package var isPinned: Bool

  package init(established: UInt8, missing: UInt8, isRanked: Bool, isPinned: Bool = false) {
    (self.established, self.missing, self.isRanked, self.isPinned) = (established, missing, isRanked, isPinned)
  }

  /// The sessions that count against the rank. Nodes without any are equally unreachable, however many they lack.
  package var deficit: Int { isRanked && established > 0 ? Int(missing) : 0 }

  /// Whether a move to the other node would gain a router. A router that only one file has, and that has no session,
  /// makes no difference to clients.
  package func isBehind(_ other: BGPSessionRecord?) -> Bool {
    guard let other, other.isRanked else { return false }
    return deficit > other.deficit && established < other.established
  }
}
