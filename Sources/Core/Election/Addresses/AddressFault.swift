// What bars a host from an address: facts of the host, known before its kernel is asked for anything.

/// Why a host cannot have a virtual address.
package enum AddressFault: Hashable, Codable, Sendable {
  /// The host has the same address by itself. It is not Baton's to take away.
  case ownAddress
  /// IPv6 is switched off on the interface.
  case noIPv6
}

extension AddressFault: CustomStringConvertible {
  /// What a sentence about the address goes on with.
  package var description: String {
    switch self {
    case .ownAddress:
      "is on this host already, and Baton did not put it there: take it out of the host's network configuration, "
        + "or out of the group"
    case .noIPv6: "cannot be here: IPv6 is switched off on the interface (sysctl disable_ipv6, or an MTU below 1280)"
    }
  }
}
