// The reply to a ping of a VIP. It is not authenticated, so it can only delay a takeover.

import Base

/// An answer for a VIP from the MAC address of a configured node, or from the group's virtual one.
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
  /// The node whose MAC address answered, or nil if the group's virtual MAC address did.
  package let node: String?

  package init(_ kind: Kind, on interface: String, askedAt: Instant, by node: String?) {
    (self.kind, self.interface, self.askedAt, self.node) = (kind, interface, askedAt, node)
  }
}
