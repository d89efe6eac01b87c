// Whether this host's interfaces can carry another MAC address besides their own.

import Base
import ConfigFile
import Glibc
import LinuxNetwork
import Settings

extension HostCheck {
  /// What keeps the groups' virtual MAC addresses from being made or answered for, once for each interface.
  func virtualMACs() -> [Diagnostic] {
    let links = (try? AddressTable())?.allLinks ?? []
    var known: Set<String> = []
    return groups.filter { $0.delivery.virtualMAC != nil }.flatMap(\.virtualAddresses).compactMap { virtual in
      let name = virtual.interface
      guard known.insert(name).inserted, let link = links.first(where: { $0.names.contains(name) }) else { return nil }
      if link.hardwareAddress == nil || !link.hasNeighbours {
        return warning(
          at: virtual.address,
          "\(quoted(name)) has no MAC address, so it cannot carry a virtual MAC for \(virtual.address)",
          "name an Ethernet interface, or remove `virtual-mac`"
        ).causing(.unusable(virtual))
      }
      if let master = ["brport": "bridge", "bonding_slave": "bond"].first(where: { has($0.key, link.name) })?.value {
        return warning(
          at: virtual.address,
          "\(quoted(name)) is a port of a \(master), which receives all its traffic",
          "use the \(master) instead"
        ).causing(.unusable(virtual))
      }
      if has("phy80211", link.name) {
        return warning(
          at: virtual.address,
          "\(quoted(name)) is a wireless interface, which can only send from its own MAC address",
          "remove `virtual-mac`"
        ).causing(.unusable(virtual))
      }
      guard virtual.address.family == .v4, let filter = setting("arp_filter", "all"), filter.value != 0
      else { return nil }
      return warning(
        at: virtual.address,
        "ARP does not resolve \(virtual.address) to its virtual MAC: `arp_filter` is \(filter.value) for all interfaces",
        Self.advice(toSet: "arp_filter", to: 0, on: "all")
      )
    }
  }

  /// Whether sysfs has something to say of an interface.
  private func has(_ entry: String, _ interface: String) -> Bool {
    access("/sys/class/net/\(interface)/\(entry)", F_OK) == 0
  }
}

extension AddressTable {
  fileprivate var allLinks: [Link] { (try? links()) ?? [] }
}
