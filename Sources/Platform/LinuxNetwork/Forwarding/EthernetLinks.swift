// Linux takes packets for a VIP on any interface, so forwarding has to know all on which clients may arrive.

import Base
import System

/// The host's Ethernet interfaces at one moment.
package struct EthernetLinks: Sendable {
  /// An interface that is up, and is neither a port of a bridge or bond nor made for a virtual MAC address.
  package struct Interface: Hashable, Sendable {
    package let index: Int32
    /// The kernel's own name comes first.
    package let names: [String]
    package let hardwareAddress: HardwareAddress
    /// The names of its ports, if it is a bridge.
    package let bridgePorts: [String]
    /// Whether its kind suggests that only containers of this host are behind it.
    package let isContainerLink: Bool
  }

  package let interfaces: [Interface]
  private let masters: [Int32: Int32]

  /// A bond in a bridge has two. The bound only guards against a listing that is not consistent.
  private static let mostLevels: Int = 8

  /// Lists those of the calling thread's network namespace.
  package init() throws(SystemError) {
    let all: [Link] = try Link.all()
    let links: [Link] = all.filter { $0.isEthernet && $0.hasNeighbours }
    let containers = ContainerLinks(among: all, except: [])
    // A VRF is a master too, but has no neighbours.
    let known = Set<Int32>(links.map(\.index))
    var masters: [Int32: Int32] = [:]
    for link in links {
      if let master = link.master, known.contains(master) { masters[link.index] = master }
    }
    var interfaces: [Interface] = []
    for link in links where link.isUp && link.mark == nil && masters[link.index] == nil {
      guard let address = link.hardwareAddress else { continue }
      let ports: [Link] = link.kind == "bridge" ? links.filter { $0.master == link.index } : []
      interfaces.append(
        Interface(
          index: link.index,
          names: link.names,
          hardwareAddress: address,
          bridgePorts: ports.map(\.name),
          isContainerLink: containers.contains(link.index)
        )
      )
    }
    (self.interfaces, self.masters) = (interfaces, masters)
  }

  /// The interface that gets what arrives at this index: the bridge or bond of a port, or else that interface itself.
  package func receiver(of index: Int32) -> Interface? {
    var top: Int32 = index
    for _ in 0..<Self.mostLevels { top = masters[top] ?? top }
    return interfaces.first { $0.index == top }
  }
}
