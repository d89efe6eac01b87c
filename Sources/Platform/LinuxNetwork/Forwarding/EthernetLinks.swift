// Linux takes packets for a VIP on any interface, so forwarding has to know all on which clients may arrive.

import Base
import CLinux
import CNetlink
import Glibc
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

  private struct Entry {
    let link: Link
    let master: Int32?
    let isBridge: Bool
  }

  package let interfaces: [Interface]
  private let masters: [Int32: Int32]

  /// A bond in a bridge has two. The bound only guards against a listing that is not consistent.
  private static let mostLevels: Int = 8

  /// Lists those of the calling thread's network namespace.
  package init() throws(SystemError) {
    let entries: [Entry]
    do throws(Errno) {
      var socket = try NetlinkSocket()
      entries = try socket.dump(Int(RTM_GETLINK), Self.entry)
    } catch {
      throw SystemError("list interfaces", cause: error)
    }
    let containers = try ContainerLinks(except: [])
    // A VRF is a master too, but has no neighbours and so no entry.
    let known = Set<Int32>(entries.map(\.link.index))
    var masters: [Int32: Int32] = [:]
    for entry in entries {
      if let master = entry.master, known.contains(master) { masters[entry.link.index] = master }
    }
    var interfaces: [Interface] = []
    for entry in entries where entry.link.isUp && entry.link.mark == nil && masters[entry.link.index] == nil {
      guard let address = entry.link.hardwareAddress else { continue }
      let ports: [Entry] = entry.isBridge ? entries.filter { $0.master == entry.link.index } : []
      interfaces.append(
        Interface(
          index: entry.link.index,
          names: entry.link.names,
          hardwareAddress: address,
          bridgePorts: ports.map(\.link.name),
          isContainerLink: containers.contains(entry.link.index)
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

  private static func entry(_ message: NetlinkMessage) -> Entry? {
    // struct ifinfomsg has the hardware type at 2.
    guard let link = Link(message), link.hasNeighbours, message.payload.read(UInt16.self, at: 2) == UInt16(ARPHRD_ETHER)
    else { return nil }
    let attributes: NetlinkAttributes = message.attributes(after: MemoryLayout<ifinfomsg>.size)
    let information: ArraySlice<UInt8> = attributes.first { $0.type == Int(IFLA_LINKINFO) }?.value ?? []
    let kind: String? = NetlinkAttributes(bytes: information).first { $0.type == Int(IFLA_INFO_KIND) }?.value.text
    let master: Int32? = attributes.first { $0.type == Int(IFLA_MASTER) }?.value.read(Int32.self, at: 0)
    return Entry(link: link, master: master, isBridge: kind == "bridge")
  }
}
