// The votes of all groups, counted. Each answer of a voter renews the quorum lease, and each heartbeat says whether a
// vote is withheld. Nearly always all groups have the same voters on their side, so both cost the same for a thousand
// groups as for one.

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

struct Tally: Hashable, Codable, Sendable {
  /// The state of one group's votes.
  struct Entry: Hashable, Codable, Sendable {
    /// Nil unless the group is held here by a majority.
    var support: Support?
    /// The nodes that may count on this node's vote, and do not have it.
    var withheld = NodeSet()
  }

  private var entries: [Entry]
  private var counts: [Entry: Int]

  /// So many groups, none of which has to do with votes.
  init(count: Int) {
    entries = Array(repeating: Entry(), count: count)
    counts = count > 0 ? [Entry(): count] : [:]
  }

  /// The supports of what is held here, in no order.
  var supports: [Support] { counts.keys.compactMap(\.support) }

  /// Whether this voter does not grant a node all that it is master of, or may be: then nothing that it says counts as
  /// an answer.
  func withholds(from node: Int) -> Bool { counts.keys.contains { $0.withheld.contains(node) } }

  subscript(index: Int) -> Entry {
    get { entries[index] }
    set {
      let former = entries[index]
      guard newValue != former else { return }
      entries[index] = newValue
      counts[former] = counts[former].flatMap { $0 > 1 ? $0 - 1 : nil }
      counts[newValue, default: 0] += 1
    }
  }
}
