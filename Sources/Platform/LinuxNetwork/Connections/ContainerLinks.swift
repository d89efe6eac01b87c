// Whether a NAT connection ends on this host. A forwarded connection can survive a move, with conntrackd.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// The interfaces behind which there are only containers and virtual machines of this host.
package struct ContainerLinks {
  private struct Entry {
    let index: Int32
    let kind: String?
    let master: Int32?

    /// One end of a pair, or a tap.
    var isVirtual: Bool { ["veth", "netkit", "tun"].contains(kind) }
  }

  private let indices: Set<Int32>

  /// - Parameter shared: Interfaces that other nodes are on as well, whatever their kind: this host may itself be a container.
  package init(except shared: Set<String>) throws(SystemError) {
    let entries: [Entry]
    do throws(Errno) {
      var socket = try NetlinkSocket()
      entries = try socket.dump(Int(RTM_GETLINK), Self.entry)
    } catch {
      throw SystemError("list interfaces", cause: error)
    }
    let withUplink = Set<Int32>(entries.filter { !$0.isVirtual }.compactMap(\.master))
    // A tun without a bridge is most often a VPN.
    let local: [Entry] = entries.filter {
      $0.kind == "bridge" ? !withUplink.contains($0.index) : $0.isVirtual && $0.kind != "tun"
    }
    indices = Set(local.map(\.index)).subtracting(shared.map { Int32(bitPattern: if_nametoindex($0)) })
  }

  func contains(_ index: Int32) -> Bool { indices.contains(index) }

  /// Whether an address is this host's own, or that of one of its containers.
  package func leadsToThisHost(_ address: IPAddress) -> Bool {
    guard let route = try? Route.find(to: address, through: nil) else { return false }
    return route.isLocal || route.isOnLink && indices.contains(route.interface)
  }

  private static func entry(_ message: NetlinkMessage) -> Entry? {
    guard let index = message.payload.read(Int32.self, at: 4) else { return nil }
    let attributes: NetlinkAttributes = message.attributes(after: MemoryLayout<ifinfomsg>.size)
    let information: ArraySlice<UInt8> = attributes.first { $0.type == Int(IFLA_LINKINFO) }?.value ?? []
    return Entry(
      index: index,
      kind: NetlinkAttributes(bytes: information).first { $0.type == Int(IFLA_INFO_KIND) }?.value.text,
      master: attributes.first { $0.type == Int(IFLA_MASTER) }?.value.read(Int32.self, at: 0)
    )
  }
}
