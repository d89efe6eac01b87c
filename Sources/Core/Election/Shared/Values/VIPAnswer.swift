// The reply to a ping of a VIP. It is not authenticated, so it can only delay a takeover.

import Base

/// An answer for a VIP from a configured node, from the group's virtual MAC address, or from an unknown host.
package struct VIPAnswer: Hashable, Codable, Sendable {
  package enum Kind: Hashable, Codable, Sendable {
    /// A reply to ARP or neighbour discovery. Switches and clouds also send these for dead hosts.
    case resolved
    /// The reply to an ICMP echo request that was sent no earlier than `echoSince` of `Effect.pingVIPs`.
    case echoed
  }

  package let kind: Kind
  /// The interface of the VIP.
  package let interface: String
  /// The `askedAt` time of the `Effect.pingVIPs` that this reply belongs to.
  package let askedAt: Instant
  /// The node whose MAC address answered, or nil if the group's virtual MAC address or an unknown host did.
  package let node: String?
  /// The MAC address that answered, if it is neither a node's nor the virtual one.
  package let stranger: HardwareAddress?

  package init(_ kind: Kind, on interface: String, askedAt: Instant, by node: String?, stranger: HardwareAddress? = nil)
  {
    self.kind = kind
    self.interface = interface
    self.askedAt = askedAt
    self.node = node
    self.stranger = stranger
  }
}
