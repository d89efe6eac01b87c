// The gateways of the kernel's default routes.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// One next hop of a default route.
package struct DefaultRouter: Hashable, Sendable {
  package let address: IPAddress
  package let interface: Int32

  /// The size of `struct rtnexthop`, which the hop's attributes follow.
  private static let hopHeader: Int = 8

  /// Reads the default routers of both families, in all tables.
  package static func all() throws(Errno) -> [DefaultRouter] {
    var socket = try NetlinkSocket()
    let routes: [[DefaultRouter]] = try socket.dump(Int(RTM_GETROUTE), rtmsg()) { routers(in: $0) }
    return routes.flatMap { $0 }
  }

  private static func routers(in message: NetlinkMessage) -> [DefaultRouter]? {
    guard let prefixLength = message.payload.read(UInt8.self, at: 1), prefixLength == 0 else { return nil }
    let attributes: NetlinkAttributes = message.attributes(after: MemoryLayout<rtmsg>.size)
    var hops: [DefaultRouter?] = [router(in: attributes, on: attributes.value(RTA_OIF)?.read(Int32.self, at: 0))]
    var rest: ArraySlice<UInt8> = attributes.value(RTA_MULTIPATH) ?? []
    while let size = rest.read(UInt16.self, at: 0), size >= hopHeader {
      let nested = NetlinkAttributes(bytes: rest.prefix(Int(size)).dropFirst(hopHeader))
      hops.append(router(in: nested, on: rest.read(Int32.self, at: 4)))
      rest = rest.dropFirst(NetlinkMessage.aligned(Int(size)))
    }
    return hops.compactMap { $0 }
  }

  private static func router(in attributes: NetlinkAttributes, on interface: Int32?) -> DefaultRouter? {
    // `RTA_VIA` has two bytes for the family before the address.
    let bytes: ArraySlice<UInt8>? = attributes.value(RTA_GATEWAY) ?? attributes.value(RTA_VIA)?.dropFirst(2)
    guard let interface, let bytes, let address = IPAddress(bytes: bytes) else { return nil }
    return DefaultRouter(address: address, interface: interface)
  }
}
