// The silence that follows the loss of a carrier or an address says nothing about the network's usual stalls. It
// includes the time that the switch port and address resolution need afterwards. Docs/Design/Detection.md#timeout

import Base

/// This host's loss of a carrier or of its own addresses, until a peer has shown that it hears the host again.
package struct LinkLoss: Hashable, Codable, Sendable {
  package let time: Instant
  /// Whether this node was master of a group. A longer lease may then let it keep the group the next time.
  package let wasMaster: Bool

  package init(at time: Instant, wasMaster: Bool) { (self.time, self.wasMaster) = (time, wasMaster) }
}
