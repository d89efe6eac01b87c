// The election order: more VIPs that the node can serve, then the higher effective priority, then the greater node
// address (RFC 9568, section 6.4.3). Every node computes the same order from the same heartbeats, so no two can both
// think themselves first.

import Base

/// A node's rank in the election of one group; greater is preferred. Only eligible nodes are compared.
package struct Rank: Hashable, Comparable, Codable, Sendable {
  /// How many of the group's addresses the node cannot serve.
  package let lacking: Int
  /// The priority after the weights of failing probes, 1 to 254.
  package let priority: Int
  /// The node's first address.
  package let address: IPAddress

  package init(lacking: Int = 0, priority: Int, address: IPAddress) {
    // No more than a heartbeat says, so that all come to the same.
    self.lacking = min(lacking, Int(UInt16.max))
    self.priority = priority
    self.address = address
  }

  /// A peer's rank, from its report.
  init(_ record: GroupRecord, address: IPAddress) {
    self.init(lacking: Int(record.lacking), priority: Int(record.effectivePriority), address: address)
  }

  package static func < (a: Rank, b: Rank) -> Bool {
    (b.lacking, a.priority, a.address) < (a.lacking, b.priority, b.address)
  }
}
