// The election order: more VIPs that the node can serve, then fewer missing BGP sessions, then the higher effective
// priority, then the greater node address (RFC 9568, section 6.4.3). Every node computes the same order from the same
// heartbeats, so no two can both think themselves first.

import Base
import Heartbeats

/// A node's rank in the election of one group; greater is preferred. Only eligible nodes are compared.
package struct Rank: Hashable, Comparable, Codable, Sendable {
  /// How many of the group's addresses the node cannot serve.
  package let lacking: Int
  let missingBGPSessions: Int
  /// The priority after the weights of failing probes, 1 to 254.
  package let priority: Int
  /// The node's first address.
  package let address: IPAddress

  package init(lacking: Int = 0, missingBGPSessions: Int = 0, priority: Int, address: IPAddress) {
    // The count is capped at what a heartbeat can carry, so that all nodes compute the same rank.
    self.lacking = min(lacking, Int(UInt16.max))
    self.missingBGPSessions = missingBGPSessions
    self.priority = priority
    self.address = address
  }

  /// A peer's rank, from its report.
  init(_ record: GroupRecord, address: IPAddress) {
    self.init(
      lacking: Int(record.lacking),
      missingBGPSessions: record.bgpSessions?.deficit ?? 0,
      priority: Int(record.effectivePriority),
      address: address
    )
  }

  /// Whether this rank is higher than the master's, ignoring BGP sessions that only the master is missing. Those move
  /// the group only after a separate grace period.
  func outranks(master: Rank) -> Bool {
    let missing: Int = min(missingBGPSessions, master.missingBGPSessions)
    return self
      > Rank(lacking: master.lacking, missingBGPSessions: missing, priority: master.priority, address: master.address)
  }

  package static func < (a: Rank, b: Rank) -> Bool {
    (b.lacking, b.missingBGPSessions, a.priority, a.address) < (a.lacking, a.missingBGPSessions, b.priority, b.address)
  }
}
