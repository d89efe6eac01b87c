// Which way a packet to an address would go, as the kernel would decide it now (RTM_GETROUTE, rtnetlink(7)).

import Base
import CLinux
import CNetlink
import Glibc
import System

/// The way to an address.
package struct Route: Hashable, Sendable {
  /// The index of the interface that it leaves through.
  package let interface: Int32
  /// Whether the address is one of this host's own.
  package let isLocal: Bool
  /// Whether no router is in between.
  package let isOnLink: Bool
  /// The address that a packet would come from; nil where the kernel does not say.
  package let source: IPAddress?
  /// The next router, if it is of the same family.
  package let gateway: IPAddress?

  /// Asks for the way to an address.
  ///
  /// - Parameters:
  ///   - interface: The index of the interface that must be used, or nil.
  ///   - source: The own address that the packet comes from, or nil where the kernel is to choose it.
  /// - Throws: ENETUNREACH and its like where there is none.
  package static func find(
    to target: IPAddress,
    through interface: Int32?,
    from source: IPAddress? = nil
  ) throws(Errno) -> Route {
    var socket = try NetlinkSocket()
    return try find(to: target, through: interface, from: source, over: &socket)
  }

  /// Waits up to 50 ms for the local route of a new IPv6 address. The kernel adds it after its acknowledgement, in a
  /// worker that a busy host delays, and drops the address's packets until then.
  static func awaitLocal(_ address: IPAddress, on interface: Int32, over socket: inout NetlinkSocket) {
    let limit: Instant = BootClock.now + .milliseconds(50)
    while (try? find(to: address, through: interface, from: nil, over: &socket))?.isLocal != true {
      guard BootClock.now < limit else { return }
      usleep(100)
    }
  }

  private static func find(
    to target: IPAddress,
    through interface: Int32?,
    from source: IPAddress?,
    over socket: inout NetlinkSocket
  ) throws(Errno) -> Route {
    var header = rtmsg()
    header.rtm_family = UInt8(target.family == .v4 ? AF_INET : AF_INET6)
    header.rtm_dst_len = UInt8(target.width)
    header.rtm_src_len = UInt8(source?.width ?? 0)
    let request = try RouteRequest(Int32(RTM_GETROUTE), 0, header)
    var isComplete = request.put(Int32(RTA_DST.rawValue), target.bytes)
    if let interface {
      isComplete = isComplete && request.put(Int32(RTA_OIF.rawValue), UInt32(bitPattern: interface))
    }
    if let source { isComplete = isComplete && request.put(Int32(RTA_SRC.rawValue), source.bytes) }
    guard isComplete else { throw Errno(code: ENOMEM) }
    guard let answer = try socket.ask(request), let route = Route(answer) else { throw Errno(code: EPROTO) }
    return route
  }

  private init?(_ message: NetlinkMessage) {
    // struct rtmsg: family, lengths, tos, table, protocol, scope, type, flags.
    guard let kind = message.payload.read(UInt8.self, at: 7) else { return nil }
    var interface: Int32?
    var source: IPAddress?
    var isOnLink = true
    for (type, value) in message.attributes(after: MemoryLayout<rtmsg>.size) {
      switch type {
      case Int(RTA_OIF.rawValue): interface = value.read(Int32.self, at: 0)
      case Int(RTA_PREFSRC.rawValue): source = IPAddress(bytes: value)
      case Int(RTA_GATEWAY.rawValue), Int(RTA_VIA.rawValue): isOnLink = false
      default: break
      }
    }
    guard let interface else { return nil }
    self.interface = interface
    isLocal = Int(kind) == Int(RTN_LOCAL)
    self.isOnLink = isOnLink
    self.source = source
    gateway = message.attributes(after: MemoryLayout<rtmsg>.size).value(RTA_GATEWAY).flatMap { IPAddress(bytes: $0) }
  }
}
