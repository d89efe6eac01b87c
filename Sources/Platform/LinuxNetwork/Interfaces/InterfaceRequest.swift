// The messages that make, change and remove an interface for a virtual MAC address (rtnetlink(7), linux/if_link.h), and what the
// kernel says of its settings. All goes by netlink, because /proc/sys is read-only in many containers.

import Base
import CLinux
import CNetlink
import Glibc
import System

enum InterfaceRequest {
  /// Makes a macvlan, which is down. It fails (EEXIST) where the name is taken.
  ///
  /// - Parameter group: The kernel's number for a group of interfaces, by which a packet filter can name them.
  static func make(
    _ address: HardwareAddress,
    named name: String,
    on parent: Int32,
    group: UInt32
  ) throws(Errno) -> RouteRequest {
    let request = try RouteRequest(Int32(RTM_NEWLINK), NLM_F_CREATE | NLM_F_EXCL, ifinfomsg())
    // In this mode other macvlans of the same interface, such as containers, reach the address as well.
    let mode = attribute(RouteConstants.macvlanMode, bytes(of: RouteConstants.macvlanBridge))
    let kind =
      attribute(Int(IFLA_INFO_KIND), Array("macvlan".utf8) + [0]) + attribute(Int(IFLA_INFO_DATA), mode)
    let isComplete =
      request.put(Int32(IFLA_IFNAME), Array(name.utf8) + [0])
      && request.put(Int32(IFLA_LINK), UInt32(bitPattern: parent))
      && request.put(Int32(IFLA_ADDRESS), address.bytes) && request.put(Int32(IFLA_GROUP), group)
      && request.put(Int32(IFLA_LINKINFO), kind)
    guard isComplete else { throw Errno(code: ENOMEM) }
    return request
  }

  /// Changes an attribute of an interface.
  static func set(_ attribute: Int, _ value: [UInt8], of index: Int32) throws(Errno) -> RouteRequest {
    let request = try RouteRequest(Int32(RTM_SETLINK), 0, header(index))
    guard request.put(Int32(attribute), value) else { throw Errno(code: ENOMEM) }
    return request
  }

  /// Changes the kernel's number for the group that an interface belongs to.
  static func setGroup(_ group: UInt32, of index: Int32) throws(Errno) -> RouteRequest {
    try set(Int(IFLA_GROUP), bytes(of: group), of: index)
  }

  /// Changes settings of IPv4 (`net.ipv4.conf.INTERFACE`) by their numbers.
  static func set(_ settings: [IPv4Setting: UInt32], of index: Int32) throws(Errno) -> RouteRequest {
    let values = settings.sorted { $0.key.rawValue < $1.key.rawValue }
      .flatMap { attribute($0.key.rawValue, bytes(of: $0.value)) }
    let family = attribute(Int(AF_INET), attribute(Int(IFLA_INET_CONF), values))
    return try set(Int(IFLA_AF_SPEC), family, of: index)
  }

  /// Has the kernel make no IPv6 address from the MAC address: both hosts would have the same one.
  static func withoutLinkLocalAddress(_ index: Int32) throws(Errno) -> RouteRequest {
    let mode = attribute(Int(IFLA_INET6_ADDR_GEN_MODE), [UInt8(IN6_ADDR_GEN_MODE_NONE.rawValue)])
    return try set(Int(IFLA_AF_SPEC), attribute(Int(AF_INET6), mode), of: index)
  }

  static func setUp(_ index: Int32) throws(Errno) -> RouteRequest {
    var header = header(index)
    (header.ifi_flags, header.ifi_change) = (UInt32(IFF_UP), UInt32(IFF_UP))
    return try RouteRequest(Int32(RTM_SETLINK), 0, header)
  }

  static func remove(_ index: Int32) throws(Errno) -> RouteRequest {
    try RouteRequest(Int32(RTM_DELLINK), 0, header(index))
  }

  /// Removes all interfaces of a group together.
  static func remove(group: UInt32) throws(Errno) -> RouteRequest {
    let request = try RouteRequest(Int32(RTM_DELLINK), 0, ifinfomsg())
    guard request.put(Int32(IFLA_GROUP), group) else { throw Errno(code: ENOMEM) }
    return request
  }

  /// Asks for all that the kernel knows of an interface.
  static func get(_ index: Int32) throws(Errno) -> RouteRequest {
    try RouteRequest(Int32(RTM_GETLINK), 0, header(index))
  }

  private static func header(_ index: Int32) -> ifinfomsg {
    var header = ifinfomsg()
    header.ifi_index = index
    return header
  }
}

/// A setting of IPv4 on an interface, `IPV4_DEVCONF_…` of linux/ip.h.
struct IPv4Setting: RawRepresentable, Hashable {
  let rawValue: Int

  static let proxyARP = IPv4Setting(rawValue: 3)
  static let reversePathFilter = IPv4Setting(rawValue: 8)
  static let arpFilter = IPv4Setting(rawValue: 13)
  static let arpAnnounce = IPv4Setting(rawValue: 18)
  static let arpIgnore = IPv4Setting(rawValue: 19)
  static let proxyARPForPrivateVLAN = IPv4Setting(rawValue: 25)

  /// All that an interface has, from a message about it.
  static func all(in message: NetlinkMessage) -> [IPv4Setting: UInt32] {
    let families = message.attributes(after: MemoryLayout<ifinfomsg>.size).first { $0.type == Int(IFLA_AF_SPEC) }
    let own = NetlinkAttributes(bytes: families?.value ?? []).first { $0.type == Int(AF_INET) }
    let list = NetlinkAttributes(bytes: own?.value ?? []).first { $0.type == Int(IFLA_INET_CONF) }?.value ?? []
    // An array of 32-bit numbers, of which the first belongs to setting 1.
    let pairs = (0..<list.count / 4).compactMap { position in
      list.read(UInt32.self, at: 4 * position).map { (IPv4Setting(rawValue: position + 1), $0) }
    }
    return Dictionary(pairs, uniquingKeysWith: { first, _ in first })
  }
}

/// The alias of an interface of Baton's, read by operators and by the cleanup after an agent's exit.
package struct InterfaceMark: Hashable, Sendable, LosslessStringConvertible {
  /// What it is there for. Its own MAC address may have been changed since.
  package let interface: VirtualInterface
  let parentIndex: Int32
  /// What `arp_announce` was on the interface below.
  let arpAnnounce: UInt32

  init(_ interface: VirtualInterface, parentIndex: Int32, arpAnnounce: UInt32) {
    (self.interface, self.parentIndex, self.arpAnnounce) = (interface, parentIndex, arpAnnounce)
  }

  package init?(_ description: String) {
    let words = description.split(separator: " ").map(String.init)
    guard words.count == 8, words[0] == "baton", let index = Int32(words[5]), let arpAnnounce = UInt32(words[7]),
      let interface = VirtualInterface(words[1...3].joined(separator: " "))
    else { return nil }
    self.init(interface, parentIndex: index, arpAnnounce: arpAnnounce)
  }

  /// `baton 00:00:5e:00:01:33 on eth0 index 2 arp_announce 0`
  package var description: String { "baton \(interface) index \(parentIndex) arp_announce \(arpAnnounce)" }
}
