// The reply to a ping of a VIP. It is not authenticated, so it can only delay a takeover.

import Base

/// An answer for a VIP from the MAC address of a configured node, or from the group's virtual one.
package struct VIPAnswer: Hashable, Codable, Sendable {
  package enum Kind: Hashable, Codable, Sendable {
    /// ARP or neighbour discovery, which switches and clouds also answer for dead hosts.
    case resolved
    /// An echo request to that MAC address, sent no earlier than `echoSince` of the question.
    case echoed
  }

  package let kind: Kind
  /// The interface of the VIP.
  package let interface: String
  /// As in `Effect.pingVIPs`.
  package let askedAt: Instant
  /// Whose MAC address it is; nil for the virtual one.
  package let node: String?

  package init(_ kind: Kind, on interface: String, askedAt: Instant, by node: String?) {
    (self.kind, self.interface, self.askedAt, self.node) = (kind, interface, askedAt, node)
  }
}
