// The kernel needs a noticeable time for thousands of VIPs, and clients wait meanwhile. The election only passes these
// facts on to those who measure outages.

import Base

/// The progress that the host reports during a change of addresses.
package enum AddressProgress: Hashable, Codable, Sendable {
  /// The first VIP of a removal was gone at this time. This comes before the removal's result.
  case removing(operation: UInt64, since: Instant)
  /// Whether the first announcements of added VIPs have yet to leave. True comes before the addition's result.
  case announcing(Bool)
}
