// What a host's kernel does with frames for connections that live on draining nodes. Docs/Design/Election.md#drain

import Base

/// Where TCP packets for a group's VIPs go that belong to no connection of this host.
///
/// A frame that comes from a hop goes to the hop after that one, or is delivered here if there is none. Any other frame
/// goes to the first hop. So a frame never returns to where it came from, and no node is missed while the group moves
/// back to one of them.
package struct Forwarding: Hashable, Codable, Sendable {
  /// A node that has connections of the group.
  package struct Hop: Hashable, Codable, Sendable {
    package let node: String
    /// Its real MAC addresses, by the `interface` of the VIPs here. On other interfaces it is left out of the chain.
    package let macs: [String: HardwareAddress]

    package init(node: String, macs: [String: HardwareAddress]) { (self.node, self.macs) = (node, macs) }
  }

  package let addresses: [VirtualAddress]
  /// Never empty.
  package let chain: [Hop]
  /// Whether this prepares a promotion: the hops must answer on the link, and the set of this host's connections is
  /// made anew from those that it has now. Otherwise only the chain changes.
  package let isFresh: Bool

  package init(addresses: [VirtualAddress], chain: [Hop], isFresh: Bool) {
    (self.addresses, self.chain, self.isFresh) = (addresses, chain, isFresh)
  }

  /// The chain on one interface.
  package func macs(on interface: String) -> [HardwareAddress] { chain.compactMap { $0.macs[interface] } }
}
