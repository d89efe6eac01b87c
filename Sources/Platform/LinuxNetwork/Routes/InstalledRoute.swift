// A route as the kernel has it. The kernel reports no deletion when a route is replaced, and its refusal to add one (EEXIST) does
// not say whose route is in the way. Only the table tells.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// A route with Baton's tag.
struct InstalledRoute: Sendable {
  let place: VirtualRoute.Key
  private let gateway: IPAddress?
  private let device: UInt32?
  private let source: IPAddress?
  private let mtu: UInt32?
  private let isOnLink: Bool
  private let isMultipath: Bool

  /// Reads an `RTM_NEWROUTE` message; nil for a route that is not Baton's.
  private init?(_ message: NetlinkMessage, family: IPAddress.Family) {
    let attributes: NetlinkAttributes = message.attributes(after: MemoryLayout<rtmsg>.size)
    guard message.payload.read(UInt8.self, at: 0) == RoutingRequest.family(family),
      message.payload.read(UInt8.self, at: 5) == InstalledAddress.batonTag,
      let length = message.payload.read(UInt8.self, at: 1),
      let table = attributes.value(RTA_TABLE)?.read(UInt32.self, at: 0)
    else { return nil }
    let any: IPAddress = family == .v4 ? IPAddress(v4: 0) : IPAddress(v6: 0)
    let destination: IPAddress = attributes.value(RTA_DST).flatMap { IPAddress(bytes: $0) } ?? any
    place = VirtualRoute.Key(
      destination: IPNetwork(of: destination, prefixLength: Int(length)),
      table: table,
      metric: attributes.value(RTA_PRIORITY)?.read(UInt32.self, at: 0) ?? 0
    )
    gateway = attributes.value(RTA_GATEWAY).flatMap { IPAddress(bytes: $0) }
    device = attributes.value(RTA_OIF)?.read(UInt32.self, at: 0)
    source = attributes.value(RTA_PREFSRC).flatMap { IPAddress(bytes: $0) }
    mtu = attributes.nested(RTA_METRICS)?.first(where: { $0.type == Int(RTAX_MTU) })?.value.read(UInt32.self, at: 0)
    isOnLink = (message.payload.read(UInt32.self, at: 8) ?? 0) & UInt32(RTNH_F_ONLINK) != 0
    isMultipath = attributes.value(RTA_MULTIPATH) != nil
  }

  /// All that the kernel has of a family, in any table.
  static func tagged(_ family: IPAddress.Family, over socket: inout NetlinkSocket) throws(Errno) -> [InstalledRoute] {
    var header = rtmsg()
    header.rtm_family = RoutingRequest.family(family)
    header.rtm_protocol = InstalledAddress.batonTag
    // With this option the kernel filters by the header, and a router's million routes are not copied.
    let descriptor: Int32 = socket.descriptor
    setSocketOption(descriptor, level: SOL_NETLINK, NETLINK_GET_STRICT_CHK, to: 1)
    defer { setSocketOption(descriptor, level: SOL_NETLINK, NETLINK_GET_STRICT_CHK, to: 0) }
    return try socket.dump(Int(RTM_GETROUTE), header) { InstalledRoute($0, family: family) }
  }

  /// Whether it is the configured route of its place.
  func matches(_ route: VirtualRoute, _ query: InterfaceQuery) -> Bool {
    // A next hop appended from outside is left alone.
    if isMultipath { return true }
    guard gateway == route.gateway, isOnLink == route.isOnLink, source == route.source,
      mtu == route.mtu.map({ min($0, Self.largestMTU) })
    else {
      return false
    }
    guard let name = route.device, let index = try? query.index(of: name) else { return true }
    return device == UInt32(bitPattern: index)
  }

  /// The kernel stores no more (net/ipv4/metrics.c).
  private static let largestMTU: UInt32 = 65_520
}
