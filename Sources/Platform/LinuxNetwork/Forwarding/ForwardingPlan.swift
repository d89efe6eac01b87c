// What a group's successor forwards while the old master drains, and what can become of that.

import Base
import System

/// Where the packets of older connections go.
package struct ForwardingPlan: Hashable, Sendable {
  /// One interface of the group.
  package struct Link: Hashable, Sendable {
    /// As it is configured, so the one below a virtual MAC address.
    package var interface: String
    package var addresses: [IPAddress]
    /// The own MAC addresses of the nodes that drain, mostly one. A packet goes to the first. What comes from one of them goes to the
    /// next, and what comes from the last stays here, so nothing goes round for ever.
    package var hops: [HardwareAddress]
    package var virtualMACs: [HardwareAddress]

    package init(
      interface: String,
      addresses: [IPAddress],
      hops: [HardwareAddress],
      virtualMACs: [HardwareAddress] = []
    ) {
      (self.interface, self.addresses, self.hops, self.virtualMACs) = (interface, addresses, hops, virtualMACs)
    }
  }

  /// A TCP port of a VIP.
  package struct Port: Hashable, Sendable {
    package let address: IPAddress
    package let port: UInt16

    package init(address: IPAddress, port: UInt16) { (self.address, self.port) = (address, port) }
  }

  package var group: String
  package var links: [Link]
  /// Ports that are served here from the start: those of virtual services.
  package var exempt: [Port]
  /// After this time the kernel stops forwarding by itself.
  package var lifetime: Duration

  package init(group: String, links: [Link], exempt: [Port] = [], lifetime: Duration) {
    (self.group, self.links, self.exempt, self.lifetime) = (group, links, exempt, lifetime)
  }
}

/// Whether the kernel forwards for a group, or why not.
package enum ForwardingState: Hashable, Sendable {
  case forwarding
  /// A new connection could not be noted.
  case full
  /// The plan's lifetime is over.
  case expired
  /// The table was never installed, or has been removed or changed.
  case missing
}

/// Why forwarding is not as it was asked for. Nothing was changed.
package struct DrainForwardingError: Error, Hashable, Sendable, CustomStringConvertible {
  package let operation: String
  package let cause: Errno

  /// The kernel modules that forwarding needs.
  package static let modules: String = "nft_fwd_netdev nft_dup_netdev nft_fib_netdev"

  /// `forward on eth0: ENODEV`
  package var description: String { "\(operation): \(cause)" }
}
