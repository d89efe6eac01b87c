// A route as the kernel has it. The kernel reports no deletion when a route is replaced, and its refusal to add one (EEXIST) does
// not say whose route is in the way. Only the table tells.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// An entry of a routing table.
struct InstalledRoute: Sendable {
  let place: VirtualRoute.Key
  private let isOurs: Bool
  private let gateway: IPAddress?
  private let device: UInt32?
  private let source: IPAddress?
  private let mtu: UInt32?
  private let flags: UInt32
  private let isMultipath: Bool

  private var isOnLink: Bool { flags & UInt32(RTNH_F_ONLINK) != 0 }

  /// Reads an `RTM_NEWROUTE` message; nil for a route of another family.
  private init?(_ message: NetlinkMessage, family: IPAddress.Family) {
    let attributes: NetlinkAttributes = message.attributes(after: MemoryLayout<rtmsg>.size)
    guard message.payload.read(UInt8.self, at: 0) == RoutingRequest.family(family),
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
    isOurs = message.payload.read(UInt8.self, at: 5) == InstalledAddress.batonTag
    gateway = attributes.value(RTA_GATEWAY).flatMap { IPAddress(bytes: $0) }
    device = attributes.value(RTA_OIF)?.read(UInt32.self, at: 0)
    source = attributes.value(RTA_PREFSRC).flatMap { IPAddress(bytes: $0) }
    mtu = attributes.nested(RTA_METRICS)?.first(where: { $0.type == Int(RTAX_MTU) })?.value.read(UInt32.self, at: 0)
    flags = message.payload.read(UInt32.self, at: 8) ?? 0
    isMultipath = attributes.value(RTA_MULTIPATH) != nil
  }

  /// All routes of a family that have Baton's tag, in any table.
  static func tagged(_ family: IPAddress.Family, over socket: inout NetlinkSocket) throws(Errno) -> [InstalledRoute] {
    var header = rtmsg()
    header.rtm_family = RoutingRequest.family(family)
    header.rtm_protocol = InstalledAddress.batonTag
    // With this option the kernel filters by the header, and a router's million routes are not copied.
    let descriptor: Int32 = socket.descriptor
    setSocketOption(descriptor, level: SOL_NETLINK, NETLINK_GET_STRICT_CHK, to: 1)
    defer { setSocketOption(descriptor, level: SOL_NETLINK, NETLINK_GET_STRICT_CHK, to: 0) }
    return try socket.dump(Int(RTM_GETROUTE), header) { (message: NetlinkMessage) -> InstalledRoute? in
      InstalledRoute(message, family: family).flatMap { $0.isOurs ? $0 : nil }
    }
  }

  /// Whether the kernel uses a foreign route with the same destination, table and metric instead of this IPv4 route.
  ///
  /// This looks up one destination, since a dump that shows the order would copy a router's whole table.
  func isShadowed(over socket: inout NetlinkSocket) -> Bool {
    // The kernel skips a dead route wherever it stands.
    guard flags & UInt32(RTNH_F_DEAD) == 0 else { return false }
    var header = rtmsg()
    header.rtm_family = RoutingRequest.family(.v4)
    header.rtm_dst_len = 32
    header.rtm_flags = UInt32(RTM_F_FIB_MATCH | RTM_F_LOOKUP_TABLE)
    // For a default route this is 240.0.0.0, which is reserved and so has no more specific route.
    let offset = UInt32(0xf000_0000) >> place.destination.prefixLength
    let target = IPAddress(v4: UInt32(truncatingIfNeeded: place.destination.address.number) | offset)
    // Other tables are usually selected by a rule for the source.
    let origin: IPAddress? = place.table == RoutingTable.main ? nil : source
    do throws(Errno) {
      let question = try RouteRequest(Int32(RTM_GETROUTE), 0, header)
      var isComplete: Bool = question.put(Int32(RTA_DST.rawValue), target.bytes)
      if let origin { isComplete = isComplete && question.put(Int32(RTA_SRC.rawValue), origin.bytes) }
      guard isComplete, let answer = try socket.ask(question), let chosen = InstalledRoute(answer, family: .v4) else {
        return false
      }
      return chosen.place == place && !chosen.isOurs
    } catch {
      return false
    }
  }

  /// The route in the form that deletes it; nil if it has another source, and so may belong to another cluster.
  func version(of route: VirtualRoute) -> VirtualRoute? {
    guard source == nil || source == route.source else { return nil }
    return try? VirtualRoute(to: place.destination, via: gateway, table: place.table, metric: place.metric)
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
