// The interfaces and addresses of the host that a file is checked on.

import Base
import Glibc
import System

/// A host's network as far as a configuration can contradict it.
package struct LocalNetwork: Hashable, Sendable {
  /// An address with the length of its network's prefix.
  package struct Address: Hashable, Sendable {
    package let address: IPAddress
    package let prefixLength: Int

    package init(_ address: IPAddress, prefixLength: Int) {
      (self.address, self.prefixLength) = (address, prefixLength)
    }

    /// Whether another address is in the same network.
    package func shares(networkWith other: IPAddress) -> Bool {
      guard address.family == other.family else { return false }
      let shift = address.width - prefixLength
      return address.number >> shift == other.number >> shift
    }
  }

  /// The addresses of each interface, by its name.
  package let interfaces: [String: [Address]]

  /// The networks that each interface has a route to without a router in between.
  package var routes: [String: [Address]] = [:]

  /// The bridge or bond that an interface is a port of: what arrives at it is delivered to that one's addresses.
  package var masters: [String: String] = [:]

  package init(_ interfaces: [String: [Address]]) { self.interfaces = interfaces }

  package var addresses: [IPAddress] { interfaces.values.joined().map(\.address) }

  /// The network of this host, as getifaddrs(3) lists it; nil when it cannot be listed.
  package static var current: LocalNetwork? {
    var list: UnsafeMutablePointer<ifaddrs>?
    guard getifaddrs(&list) == 0 else { return nil }
    defer { freeifaddrs(list) }
    var interfaces: [String: [Address]] = [:]
    var next = list
    while let entry = next?.pointee {
      next = entry.ifa_next
      // An alias has a name of its own before a colon's number.
      let name = String(cString: entry.ifa_name).prefix { $0 != ":" }
      let address = IPAddress(entry.ifa_addr).map { address in
        let mask = IPAddress(entry.ifa_netmask)?.number ?? 0
        return Address(address, prefixLength: mask.nonzeroBitCount)
      }
      interfaces[String(name), default: []] += address.map { [$0] } ?? []
    }
    var network = LocalNetwork(interfaces)
    network.routes = LinkRoutes.current
    for name in interfaces.keys { network.masters[name] = master(of: name) }
    return network
  }

  /// A virtual router's interfaces (VRF) have a master as well, and addresses of their own.
  private static func master(of interface: String) -> String? {
    let place = "/sys/class/net/\(interface)"
    guard ["brport", "bonding_slave"].contains(where: { access("\(place)/\($0)", F_OK) == 0 }) else { return nil }
    guard let target = realpath("\(place)/master", nil) else { return nil }
    defer { free(target) }
    return String(cString: target).split(separator: "/").last.map(String.init)
  }

  /// The address of an interface in whose network another address is; nil where there is none.
  package func neighbour(of address: IPAddress) -> (interface: String, own: Address)? {
    interfaces.sorted { $0.key < $1.key }.lazy.compactMap { interface, addresses in
      addresses.first { $0.prefixLength < $0.address.width && $0.shares(networkWith: address) }.map { (interface, $0) }
    }.first
  }

  /// Whether there is an interface of this name, which may be an alternative one (ip-link(8), altname).
  func has(_ interface: String) -> Bool { interfaces[interface] != nil || if_nametoindex(interface) != 0 }
}
