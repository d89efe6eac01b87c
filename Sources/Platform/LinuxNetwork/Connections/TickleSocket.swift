// Sends TCP segments from a VIP, raw(7). The kernel adds the IP header and routes them like the service's own packets.

import Base
import CLinux
import Connections
import Glibc
import System

/// A raw socket that is bound to a VIP. It is opened for a moment only, since the kernel shows it every segment to that address.
package struct TickleSocket: ~Copyable {
  private let socket: OwnedDescriptor
  private let address: IPAddress
  /// For link-local addresses.
  private let scope: Int32

  package init(_ virtual: VirtualAddress) throws(SystemError) {
    let address: IPAddress = virtual.address
    // With a virtual MAC address it is on another interface than the configured one.
    let holder: String? = address.isLinkLocal ? InterfaceAddress.all().first { $0.address == address }?.interface : nil
    let scope = Int32(bitPattern: if_nametoindex(holder ?? virtual.interface))
    do throws(Errno) {
      let socket: OwnedDescriptor = try Self.open(address.family)
      let name = SocketName(address, interface: scope)
      if (try? name.use(socket.number, bind)) == nil {
        // An address in a VRF is found only through its interface.
        setSocketOption(socket.number, level: SOL_SOCKET, SO_BINDTOIFINDEX, to: scope)
        if (try? name.use(socket.number, bind)) == nil {
          // The VIP has moved to a host that does not tickle.
          setSocketOption(socket.number, level: SOL_SOCKET, SO_BINDTOIFINDEX, to: Int32(0))
          Self.makeTransparent(socket.number, address.family)
          try name.use(socket.number, bind)
        }
      }
      (self.address, self.scope) = (address, scope)
      self.socket = socket
    } catch {
      throw SystemError("open a raw TCP socket on \(address)", cause: error)
    }
  }

  /// Opens a socket that sends from any address, such as a client's.
  init(inNameOf address: IPAddress) throws(SystemError) {
    do throws(Errno) {
      let socket: OwnedDescriptor = try Self.open(address.family)
      Self.makeTransparent(socket.number, address.family)
      try SocketName(address, interface: 0).use(socket.number, bind)
      (self.address, self.scope) = (address, 0)
      self.socket = socket
    } catch {
      throw SystemError("open a raw TCP socket on \(address)", cause: error)
    }
  }

  private static func open(_ family: IPAddress.Family) throws(Errno) -> OwnedDescriptor {
    let socket = try OwnedDescriptor.socket(
      family: family == .v4 ? AF_INET : AF_INET6,
      type: Int32(SOCK_RAW.rawValue),
      protocolNumber: Int32(IPPROTO_TCP)
    )
    [sock_filter(code: UInt16(BPF_RET | BPF_K), jt: 0, jf: 0, k: 0)].attach(to: socket.number)
    // Packets queued for an unreachable neighbour count against the buffer.
    setSendBuffer(socket.number, bytes: 1 << 20)
    return socket
  }

  private static func makeTransparent(_ socket: Int32, _ family: IPAddress.Family) {
    let (level, option): (Int32, Int32) = family == .v4 ? (SOL_IP, IP_TRANSPARENT) : (SOL_IPV6, IPV6_TRANSPARENT)
    setSocketOption(socket, level: level, option, to: Int32(1))
  }

  /// Why a tickle did not leave this host; nil when it did.
  package func send(_ tickle: Tickle, for flow: Flow) -> Errno? {
    let segment: [UInt8] = tickle.segment(for: flow, of: address)
    let name = SocketName(flow.remote(address.family), interface: scope)
    return name.with { sendto(socket.number, segment, segment.count, 0, $0, $1) } < 0 ? .current : nil
  }
}
