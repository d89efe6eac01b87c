// Counts the votes of all groups by distinct vote state. The tally is read for every voter's answer, to renew the
// quorum lease, and for every heartbeat, to flag withheld votes. Nearly always all groups have the same supporters, so
// both cost the same for a thousand groups as for one.

struct Tally: Hashable, Codable, Sendable {
  /// The state of one group's votes.
  struct Entry: Hashable, Codable, Sendable {
    /// The voters that back this node as the group's master; nil unless it holds the group and needs a majority.
    var support: Support?
    /// The peers that may be counting on this node's vote for the group, but do not have it.
    var withheld = NodeSet()
  }

  private var entries: [Entry]
  private var counts: [Entry: Int]

  /// Creates a tally of `count` groups without any votes.
  init(count: Int) {
    entries = Array(repeating: Entry(), count: count)
    counts = count > 0 ? [Entry(): count] : [:]
  }

  /// The distinct sets of voters that back the groups held by this node, in no order.
  var supports: [Support] { counts.keys.compactMap(\.support) }

  /// Whether this node denies its vote for any group that the peer is or may be master of. The peer then counts none of
  /// this node's heartbeats as a vote.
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
