// The messages that ask the kernel to add or remove a route (rtnetlink(7)). They carry Baton's tag as the protocol. A
// request to remove with that tag finds only what has it.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// One route as a request to the kernel.
struct RoutingRequest {
  let route: VirtualRoute

  /// The treatment of an existing route with the same destination, table and metric; see ip-route(8).
  enum Mode {
    /// The request fails with EEXIST.
    case exclusive
    /// The first such route is replaced, whoever owns it.
    case replace
    /// The new route goes in front. IPv6 would make a multipath route of the two instead.
    case prepend

    fileprivate var flags: Int32 {
      switch self {
      case .exclusive: NLM_F_CREATE | NLM_F_EXCL
      case .replace: NLM_F_CREATE | NLM_F_REPLACE
      case .prepend: NLM_F_CREATE
      }
    }
  }

  /// The request to add it.
  ///
  /// - Parameter query: Finds the interface that it names.
  func add(_ query: InterfaceQuery, mode: Mode) throws(Errno) -> RouteRequest {
    // While the gateway's neighbour entry is stale, Linux alternates between default routes of equal metric and scope
    // (fib_select_default). A scope of its own keeps this one in front.
    let hasRival: Bool = mode == .prepend && route.destination.isEverything
    let header: rtmsg = Self.header(route, scope: hasRival ? RT_SCOPE_SITE : RT_SCOPE_UNIVERSE)
    let request = try RouteRequest(Int32(RTM_NEWROUTE), mode.flags, header)
    var isComplete = Self.put(route, into: request)
    if let device = route.device {
      let index = UInt32(bitPattern: try query.index(of: device))
      isComplete = isComplete && request.put(Self.device, index)
    }
    if let source = route.source { isComplete = isComplete && request.put(Self.source, source.bytes) }
    if let mtu = route.mtu {
      isComplete = isComplete && request.put(Self.metrics, attribute(Int(RTAX_MTU), bytes(of: mtu)))
    }
    guard isComplete else { throw Errno(code: ENOMEM) }
    return request
  }

  /// The request to remove it, whatever has become of its interface.
  func delete() throws(Errno) -> RouteRequest {
    // RT_SCOPE_NOWHERE matches any scope.
    let request = try RouteRequest(Int32(RTM_DELROUTE), 0, Self.header(route, scope: RT_SCOPE_NOWHERE))
    guard Self.put(route, into: request) else { throw Errno(code: ENOMEM) }
    return request
  }

  private static let device = Int32(RTA_OIF.rawValue)
  private static let source = Int32(RTA_PREFSRC.rawValue)
  private static let metrics = Int32(RTA_METRICS.rawValue)

  /// - Parameter scope: The scope if the route has a gateway.
  private static func header(_ route: VirtualRoute, scope: rt_scope_t) -> rtmsg {
    var header = rtmsg()
    header.rtm_family = family(route.family)
    header.rtm_dst_len = UInt8(route.destination.prefixLength)
    header.rtm_table = shortTable(route.table)
    header.rtm_protocol = InstalledAddress.batonTag
    header.rtm_scope = UInt8((route.gateway == nil ? RT_SCOPE_LINK : scope).rawValue)
    header.rtm_type = UInt8(RTN_UNICAST)
    if route.isOnLink { header.rtm_flags = UInt32(RTNH_F_ONLINK) }
    return header
  }

  /// Adds what tells the route from others; whether there was room.
  private static func put(_ route: VirtualRoute, into request: borrowing RouteRequest) -> Bool {
    let place = route.place
    var isComplete = request.put(Int32(RTA_TABLE.rawValue), place.table)
    if !place.destination.isEverything {
      isComplete = isComplete && request.put(Int32(RTA_DST.rawValue), place.destination.address.bytes)
    }
    if let gateway = route.gateway {
      isComplete = isComplete && request.put(Int32(RTA_GATEWAY.rawValue), gateway.bytes)
    }
    return isComplete && request.put(Int32(RTA_PRIORITY.rawValue), place.metric)
  }

  static func family(_ family: IPAddress.Family) -> UInt8 { UInt8(family == .v4 ? AF_INET : AF_INET6) }

  /// The header has one byte for the table; an attribute has all of it.
  static func shortTable(_ table: UInt32) -> UInt8 {
    UInt8(exactly: table) ?? UInt8(RT_TABLE_UNSPEC.rawValue)
  }
}
