// Sockets that wait for clients, listed by the kernel (sock_diag(7)). For TCP those are the listening ones, for UDP
// those that are bound and not connected.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// A socket that waits for clients on a port.
package struct Listener: Hashable, Sendable {
  package enum Transport: Sendable {
    case tcp
    case udp
  }

  /// The address that it is bound to; unspecified for all.
  package let address: IPAddress
  /// Whether an IPv6 socket takes no IPv4 clients.
  package let isV6Only: Bool
  /// Its port; 0 for one that was not listed.
  package private(set) var port: UInt16 = 0
  /// The socket's inode number, by which its process is found in /proc.
  package private(set) var socket: UInt32 = 0
  /// Whether it has IP_FREEBIND or IP_TRANSPARENT, and so could bind an absent address. Nil before Linux 5.10.
  package private(set) var bindsFreely: Bool?

  /// An IPv6 socket that is bound to an IPv4 address (`::ffff:127.0.0.1`), as Java makes them, is one for IPv4.
  package init(address: IPAddress, isV6Only: Bool) {
    self.address = address.unmapped
    self.isV6Only = isV6Only
  }

  /// Whether the socket receives traffic for this address. With nil, whether other hosts can reach it at all.
  package func serves(_ wanted: IPAddress?) -> Bool {
    guard let wanted = wanted?.unmapped else { return !address.isLoopback }
    let isDualStack: Bool = address.isUnspecified && address.family == .v6 && !isV6Only
    return isDualStack || address.covers(wanted)
  }

  /// Lists the listeners on a port, or on all ports for nil, in the calling thread's network namespace.
  package static func all(on port: UInt16?, _ transport: Transport) throws(SystemError) -> [Listener] {
    do throws(Errno) {
      var socket = try NetlinkSocket(family: NETLINK_SOCK_DIAG)
      var listeners: [Listener] = []
      for family in [AF_INET, AF_INET6] {
        var request = inet_diag_req_v2()
        request.sdiag_family = UInt8(family)
        request.sdiag_protocol = UInt8(transport == .tcp ? IPPROTO_TCP : IPPROTO_UDP)
        // Bits of the states of TCP, which UDP borrows: listening, and closed.
        request.idiag_states = 1 << (transport == .tcp ? listening : closed)
        // The kernel filters by this port, unless it is 0.
        request.id.idiag_sport = (port ?? 0).bigEndian
        listeners += try socket.dump(Int(SOCK_DIAG_BY_FAMILY), request) { Listener($0, port: port) }
      }
      return listeners
    } catch {
      throw SystemError("list listening sockets", cause: error)
    }
  }

  /// Reads a `struct inet_diag_msg`.
  init?(_ message: NetlinkMessage, port: UInt16?) {
    guard let family = message.payload.read(UInt8.self, at: 0),
      let number = message.payload.read(UInt16.self, at: 4).map(UInt16.init(bigEndian:)), port ?? number == number
    else { return nil }
    let bytes = message.payload.dropFirst(8).prefix(Int32(family) == AF_INET ? 4 : 16)
    guard let address = IPAddress(bytes: bytes) else { return nil }
    var (isV6Only, options): (Bool, UInt8?) = (false, nil)
    for attribute in message.attributes(after: MemoryLayout<inet_diag_msg>.size) {
      if attribute.type == Int(INET_DIAG_SKV6ONLY) { isV6Only = attribute.value.first == 1 }
      if attribute.type == Self.optionsAttribute { options = attribute.value.first }
    }
    self.init(address: address, isV6Only: isV6Only)
    bindsFreely = options.map { $0 & Self.freeBindBits != 0 }
    self.port = number
    // The last field, idiag_inode.
    socket = message.payload.read(UInt32.self, at: MemoryLayout<inet_diag_msg>.size - 4) ?? 0
  }

  /// INET_DIAG_SOCKOPT, which older headers lack, and the bits `freebind` and `transparent` of its first byte.
  private static let optionsAttribute: Int = 22
  private static let freeBindBits: UInt8 = 0x24
  private static let listening: UInt32 = 10
  private static let closed: UInt32 = 7
}
