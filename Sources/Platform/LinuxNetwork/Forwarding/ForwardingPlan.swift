// What a group's successor forwards while the old master drains, and what can become of that.

import Base
import System

/// Where the packets of older connections go.
package struct ForwardingPlan: Hashable, Sendable {
  /// An interface by which frames go to the nodes that drain.
  package struct Link: Hashable, Sendable {
    /// As it is configured, so the one below a virtual MAC address.
    package var interface: String
    package var addresses: [IPAddress]
    /// The MAC addresses of the draining nodes, usually one. A packet goes to the first; if it comes from one of them,
    /// to the next; and if from the last, it stays here. So packets cannot loop while the nodes agree on the hops.
    package var hops: [HardwareAddress]
    package var virtualMACs: [HardwareAddress]
    package var inlets: [Inlet] = []

    package init(
      interface: String,
      addresses: [IPAddress],
      hops: [HardwareAddress],
      virtualMACs: [HardwareAddress] = []
    ) {
      (self.interface, self.addresses, self.hops, self.virtualMACs) = (interface, addresses, hops, virtualMACs)
    }
  }

  /// A further interface on which packets for the VIPs may arrive, to be passed on by a link. It may vanish during the drain.
  package struct Inlet: Hashable, Sendable {
    package let interface: String
    /// Where frames for this host are addressed; for a bridge's port, to the bridge.
    package let hardwareAddress: HardwareAddress
    package let isBridgePort: Bool

    package init(interface: String, hardwareAddress: HardwareAddress, isBridgePort: Bool) {
      (self.interface, self.hardwareAddress, self.isBridgePort) = (interface, hardwareAddress, isBridgePort)
    }
  }

  /// A TCP port of a VIP.
  package struct Port: Hashable, Sendable {
    package let address: IPAddress
    package let port: UInt16

    package init(address: IPAddress, port: UInt16) { (self.address, self.port) = (address, port) }
  }

  package var group: String
  /// The interfaces of the group.
  package var links: [Link]
  /// Other networks that this host shares with the node that drains. They have no VIPs, and may vanish during the drain.
  package var sideLinks: [Link] = []
  /// Ports that are served here from the start: those of virtual services.
  package var exempt: [Port]
  /// The only ports that are forwarded; nil for all.
  package var ports: [UInt16]?
  /// After this time the kernel stops forwarding by itself.
  package var lifetime: Duration

  package init(group: String, links: [Link], exempt: [Port] = [], lifetime: Duration) {
    (self.group, self.links, self.exempt, self.lifetime) = (group, links, exempt, lifetime)
  }
}

/// What newer kernels add to forwarding.
package struct ForwardingFeatures: Hashable, Sendable {
  /// The netdev egress hook (Linux 5.16), which shows the connections that this host opens from a VIP.
  package var hasEgressHook: Bool = true
  /// Owned tables that outlive their socket (Linux 6.9).
  var hasPersistentOwner: Bool = true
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
