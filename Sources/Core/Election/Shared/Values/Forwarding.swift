// Kernel forwarding of frames for connections that remain on draining nodes. Docs/Design/Election.md#drain

import Base

/// The chain of draining nodes to which this host forwards TCP packets for the VIPs that match no local connection.
///
/// A frame that comes from a hop goes to the hop after that one, or is delivered here if there is none. Any other frame
/// goes to the first hop. So a frame never returns to where it came from, and no node is missed while the group moves
/// back to one of them.
package struct Forwarding: Hashable, Codable, Sendable {
  /// A node that has connections of the group.
  package struct Hop: Hashable, Codable, Sendable {
    package let node: String
    /// The node's real MAC addresses, keyed by the local `interface` of the VIPs. On an interface without an entry, the
    /// node is left out of the chain.
    package let macs: [String: HardwareAddress]

    package init(node: String, macs: [String: HardwareAddress]) { (self.node, self.macs) = (node, macs) }
  }

  package let addresses: [VirtualAddress]
  /// The nodes to forward to, in order. The list is never empty.
  package let chain: [Hop]
  /// Whether the forwarding prepares a promotion. If so, the hops must answer on the link, and the set of local
  /// connections is rebuilt from those that are open. Otherwise only the chain changes.
  package let isFresh: Bool
  /// Whether all hops have the default drain, so that only the web's ports are forwarded, and only on the VIPs' links.
  package let isDefault: Bool

  package init(addresses: [VirtualAddress], chain: [Hop], isFresh: Bool, isDefault: Bool = false) {
    (self.addresses, self.chain, self.isFresh, self.isDefault) = (addresses, chain, isFresh, isDefault)
  }

  /// Returns the MAC addresses of the hops on one interface, in forwarding order.
  package func macs(on interface: String) -> [HardwareAddress] { chain.compactMap { $0.macs[interface] } }
}
