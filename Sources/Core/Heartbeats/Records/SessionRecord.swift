// BGP sessions in numbers: as the speaker reports them to its node, and as a node reports them to its peers.

/// The sessions with this host's configured routers.
package struct SessionCount: Hashable, Codable, Sendable {
  package let established: Int
  package let down: Int
  /// How many of the established ones have been silent for two keepalive intervals.
  package let silent: Int
  /// Whether a reload has added or reset all that are down.
  package let isRenewing: Bool

  package init(established: Int = 0, down: Int = 0, silent: Int = 0, isRenewing: Bool = false) {
    (self.established, self.down, self.silent, self.isRenewing) = (established, down, silent, isRenewing)
  }
}

/// A node's sessions in a group's record. Its presence says that the sender knows the rules that compare them.
package struct SessionRecord: Hashable, Codable, Sendable {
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
  var deficit: Int { isRanked && established > 0 ? Int(missing) : 0 }

  /// Whether a move to the other node would gain a router. A router that only one file has, and that has no session,
  /// makes no difference to clients.
  func isBehind(_ other: SessionRecord?) -> Bool {
    guard let other, other.isRanked else { return false }
    return deficit > other.deficit && established < other.established
  }
}

/// How well routers can reach one group on one node.
struct Reachability: Hashable, Codable, Sendable {
  /// How many VIPs have no session for their address family.
  var unrouted: Int = 0
  var sessions: SessionRecord?

  /// Lower is better.
  var order: (Int, Int) { (unrouted, sessions?.deficit ?? 0) }

  func isBehind(_ other: Reachability) -> Bool {
    unrouted == other.unrouted ? sessions?.isBehind(other.sessions) == true : unrouted > other.unrouted
  }

  /// Why the operator cannot give the group to this node, which is behind another.
  func refusal(toMove group: String, to node: String, ratherThan other: String) -> String {
    let lack: String =
      unrouted > 0 ? "has no BGP session to announce \(group)" : "has fewer of its BGP sessions than \(other)"
    return "\(node) \(lack); `baton status` on \(node) says why"
  }
}

extension GroupRecord {
  var reachability: Reachability { Reachability(unrouted: Int(unrouted), sessions: sessions) }
}
