// Faults of the host's network that concern single VIPs.

/// Why a host cannot have a virtual address, or cannot serve it reliably.
package enum AddressFault: Hashable, Codable, Sendable {
  /// The address is already configured on the host outside Baton, so Baton must not remove it.
  case ownAddress
  /// IPv6 is switched off on the interface.
  case noIPv6
  /// The interface is a port of this bridge or bond, which receives its traffic.
  case port(of: String)
  /// Nobody answers on the interface, although a peer gets answers on the same network.
  case silentLink

  /// Whether the host cannot hold the address at all.
  func isFatal(withVirtualMAC: Bool) -> Bool {
    switch self {
    case .ownAddress, .noIPv6: true
    // On a port, IPv4 usually still answers, which is better than no master. But the kernel creates no macvlan there.
    case .port: withVirtualMAC
    case .silentLink: false
    }
  }
}

extension AddressFault: CustomStringConvertible {
  /// A phrase that follows the address in a message.
  package var description: String {
    switch self {
    case .ownAddress:
      "is already configured on this host, outside Baton: "
        + "remove it from the host's network configuration or from the group"
    case .noIPv6: "is unavailable: IPv6 is disabled on the interface (sysctl disable_ipv6, or an MTU below 1280)"
    case .port(let master):
      "may be unreachable: the interface is a port of \(master); "
        + "configure the VIP on the interface that has the host's own addresses"
    case .silentLink: "is unreachable: the link has a carrier but is silent; check the switch port and its VLAN"
    }
  }
}
