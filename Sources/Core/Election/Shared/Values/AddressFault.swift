// Why a host cannot have an address: facts of the host, known before its kernel is asked for anything.

/// Why a host cannot have a virtual address, or cannot serve it reliably.
package enum AddressFault: Hashable, Codable, Sendable {
  /// The host has the same address by itself. It is not Baton's to take away.
  case ownAddress
  /// IPv6 is switched off on the interface.
  case noIPv6
  /// The interface is a port of this bridge or bond, which receives its traffic.
  case port(of: String)

  /// Whether the host cannot hold the address at all. On a port, IPv4 usually still answers, which is better than no
  /// master.
  var isFatal: Bool {
    if case .port = self { false } else { true }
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
    }
  }
}
