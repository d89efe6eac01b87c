// A MAC address that moves with the addresses of a group, so that their neighbours need not learn a new one.

package enum VirtualMAC: Hashable, Codable, Sendable, CustomStringConvertible {
  /// That of a virtual router with this number, 1 to 255 (RFC 9568, section 7.3): one for IPv4 and one for IPv6.
  case router(UInt8)
  /// Set in the configuration.
  case chosen(HardwareAddress)

  /// The MAC address behind the addresses of a family.
  package func address(for family: IPAddress.Family) -> HardwareAddress {
    switch self {
    case .router(let number): HardwareAddress(virtualRouter: number, family)
    case .chosen(let address): address
    }
  }

  /// The interface that carries an address of the group for it.
  package func interface(of address: VirtualAddress) -> VirtualInterface {
    VirtualInterface(parent: address.interface, hardwareAddress: self.address(for: address.address.family))
  }

  /// `virtual router 51`, or the address.
  package var description: String {
    switch self {
    case .router(let number): "virtual router \(number)"
    case .chosen(let address): "\(address)"
    }
  }
}

/// An interface that is there for a virtual MAC address alone.
package struct VirtualInterface: Hashable, Codable, Sendable, LosslessStringConvertible {
  /// The name of the interface that carries it.
  package var parent: String
  package let hardwareAddress: HardwareAddress

  package init(parent: String, hardwareAddress: HardwareAddress) {
    (self.parent, self.hardwareAddress) = (parent, hardwareAddress)
  }

  package init?(_ description: String) {
    let words = description.split(separator: " ").map(String.init)
    guard words.count == 3, words[1] == "on", let address = HardwareAddress(words[0]) else { return nil }
    self.init(parent: words[2], hardwareAddress: address)
  }

  /// `00:00:5e:00:01:33 on eth0`
  package var description: String { "\(hardwareAddress) on \(parent)" }
}
