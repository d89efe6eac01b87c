// The votes of all groups, counted. Each answer of a voter renews the quorum lease, and each heartbeat says whether a
// vote is withheld. Nearly always all groups have the same voters on their side, so both cost the same for a thousand
// groups as for one.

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
