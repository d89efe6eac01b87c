// A VIP: an address, its prefix length and the interface that carries it.

package struct VirtualAddress: Hashable, Sendable, CustomStringConvertible, Codable {
  package let address: IPAddress
  /// The length of its network's prefix, 0 to 32 or 128.
  package let prefixLength: Int
  /// The name of the interface that carries it.
  package let interface: String

  package init(address: IPAddress, prefixLength: Int, interface: String) {
    self.address = address
    self.prefixLength = prefixLength
    self.interface = interface
  }

  /// A name takes longer than all the rest, and only link-local addresses need it to be told apart.
  package func hash(into hasher: inout Hasher) {
    hasher.combine(address.number)
    if address.isLinkLocal { hasher.combine(interface) }
  }

  /// `10.0.0.5/24 on eth0`
  package var description: String { "\(address)/\(prefixLength) on \(interface)" }

  package func sharesSubnet(with host: IPAddress) -> Bool {
    IPNetwork(of: address, prefixLength: prefixLength).contains(host)
  }

  /// What makes an address unique: link-local ones exist once for each interface.
  package struct Identity: Hashable, Codable, Sendable {
    let address: IPAddress
    let interface: String?
  }

  /// What tells it from all others, whatever its prefix length.
  package var identity: Identity { Identity(address: address, interface: address.isLinkLocal ? interface : nil) }
}
