// The socket of one health port. It stays bound on a backup too, so that no other program or outgoing connection has
// the port when this node becomes master. To listen and to stop are then single calls that do not wait.

import Base
import CLinux
import Glibc
import System

/// A TCP socket that is bound to a port of all addresses. Any thread may use it.
final class HealthSocket: Sendable {
  let port: UInt16
  private let socket: OwnedDescriptor

  var descriptor: Int32 { socket.number }

  /// Whether the ports are served over IPv6 too. Renewing the lease that guards them there needs IPv6 on `lo`.
  static let hasIPv6: Bool = {
    do throws(Errno) {
      _ = try bound(to: IPAddress(v6: 1), port: 0, isShared: false)
      return true
    } catch {
      return false
    }
  }()

  private static let backlog: Int32 = 128

  init(port: UInt16) throws(SystemError) {
    self.port = port
    do throws(Errno) { socket = try Self.reserve(port) } catch {
      throw SystemError("bind the health port \(port)", cause: error)
    }
  }

  /// Binds the port, with SO_REUSEADDR only if connections in TIME_WAIT require it. With that option set, other
  /// programs could bind the port while this socket is not listening.
  private static func reserve(_ port: UInt16) throws(Errno) -> OwnedDescriptor {
    let any: IPAddress = hasIPv6 ? IPAddress(v6: 0) : IPAddress(v4: 0)
    do throws(Errno) { return try bound(to: any, port: port, isShared: false) } catch {
      return try bound(to: any, port: port, isShared: true)
    }
  }

  private static func bound(to address: IPAddress, port: UInt16, isShared: Bool) throws(Errno) -> OwnedDescriptor {
    let family: Int32 = address.family == .v4 ? AF_INET : AF_INET6
    let socket: OwnedDescriptor = try .socket(family: family, type: Int32(SOCK_STREAM.rawValue), protocolNumber: 0)
    if family == AF_INET6 { setSocketOption(socket.number, level: Int32(IPPROTO_IPV6), IPV6_V6ONLY, to: 0) }
    share(socket.number, isShared)
    try SocketName(address, port: port).use(socket.number, bind)
    share(socket.number, false)
    return socket
  }

  private static func share(_ descriptor: Int32, _ isShared: Bool) {
    setSocketOption(descriptor, level: SOL_SOCKET, SO_REUSEADDR, to: isShared ? 1 : 0)
  }

  /// Starts listening, unless the socket already does. Returns the error, or nil on success.
  func listen() -> SystemError? {
    Self.share(descriptor, true)
    return Glibc.listen(descriptor, Self.backlog) == 0 ? nil : .last("listen on the health port \(port)")
  }

  /// Stops listening, so that the kernel refuses new connections and resets those not yet accepted.
  func refuse() {
    shutdown(descriptor, Int32(SHUT_RD))
    Self.share(descriptor, false)
  }
}
