// A container host has thousands of interfaces, and Baton has business with a few of them.

import Base

/// Says which interfaces are of interest. Those with Baton's addresses or virtual MAC addresses always are, and so is the
/// bridge, bond or VRF of any that is.
package struct NetworkScope: Sendable {
  /// The interfaces with these names or alternative names.
  package var names: Set<String>
  /// The interfaces that have one of these addresses.
  package var addresses: Set<IPAddress> = []
  /// The interfaces with a subnet that overlaps one of these. IPv6 link-local addresses do not count.
  package var networks: Set<IPNetwork> = []
  /// Every interface with an address that is not IPv6 link-local.
  package var hasAllNetworks: Bool = false
  /// The same, once one of these interfaces has no neighbours: its VIPs are then announced on all others.
  package var announced: Set<String> = []

  package init(names: Set<String>) { self.names = names }

  func includes(_ link: Link) -> Bool { link.mark != nil || link.names.contains(where: names.contains) }

  func includes(_ installed: InstalledAddress) -> Bool {
    if installed.isOurs || addresses.contains(installed.address) { return true }
    guard !installed.address.isLinkLocal else { return false }
    let subnet = IPNetwork(of: installed.address, prefixLength: installed.prefixLength)
    return hasAllNetworks || networks.contains { $0.contains(installed.address) || subnet.contains($0.address) }
  }
}
