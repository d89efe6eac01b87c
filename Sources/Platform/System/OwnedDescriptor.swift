// A descriptor with exactly one owner, so that it is closed exactly once.

import Base
import Glibc

/// An open file descriptor that closes itself when its owner goes away.
package struct OwnedDescriptor: ~Copyable, Sendable {
  /// The number, valid as long as this value lives.
  package let number: Int32

  /// The caller must not close the descriptor.
  package init(owning number: Int32) {
    self.number = number
  }

  deinit {
    close(number)
  }

  /// Hands the descriptor to a new owner, who must close it.
  package consuming func release() -> Int32 {
    let number = number
    discard self
    return number
  }

  /// Opens a close-on-exec socket, which is non-blocking by default.
  ///
  /// - Parameters:
  ///   - family: An address family, `AF_…`.
  ///   - type: A socket type, `SOCK_…`.
  ///   - protocolNumber: The family's protocol, in the byte order that socket(2) wants.
  package static func socket(family: Int32, type: Int32, protocolNumber: Int32 = 0, isBlocking: Bool = false)
    throws(Errno) -> OwnedDescriptor
  {
    // SOCK_CLOEXEC and SOCK_NONBLOCK, which Glibc's module lacks, are these on Linux (socket(2)).
    let number = Glibc.socket(family, type | O_CLOEXEC | (isBlocking ? 0 : O_NONBLOCK), protocolNumber)
    guard number >= 0 else { throw .current }
    return OwnedDescriptor(owning: number)
  }

  /// Opens such a socket, and names the operation in its error.
  package static func socket(
    to operation: String,
    family: Int32,
    type: Int32,
    protocolNumber: Int32 = 0,
    isBlocking: Bool = false
  ) throws(SystemError) -> OwnedDescriptor {
    do throws(Errno) {
      return try socket(family: family, type: type, protocolNumber: protocolNumber, isBlocking: isBlocking)
    } catch {
      throw SystemError(operation, cause: error)
    }
  }
}

/// Sets an integer option of a socket; false when the kernel refuses.
@discardableResult
package func setSocketOption(_ descriptor: Int32, level: Int32, _ option: Int32, to value: Int32) -> Bool {
  withUnsafeBytes(of: value) {
    setsockopt(descriptor, level, option, $0.baseAddress, socklen_t($0.count)) == 0
  }
}

/// Marks a socket's packets as network control, which has priority over other traffic (RFC 4594, CS6).
///
/// - Parameter hopLimit: The TTL of unicast and multicast packets; nil for the default.
package func sendAsNetworkControl(_ descriptor: Int32, _ family: IPAddress.Family, hopLimit: UInt8? = nil) {
  // Packets queued for an unreachable neighbour count against the buffer, up to 208 KiB each (arp(7),
  // unres_qlen_bytes). That would fill a default buffer, and block sends to all other hosts.
  setSendBuffer(descriptor, bytes: 8 << 20)
  let isV4 = family == .v4
  let level = Int32(isV4 ? IPPROTO_IP : IPPROTO_IPV6)
  setSocketOption(descriptor, level: level, isV4 ? IP_TOS : IPV6_TCLASS, to: 0xc0)
  guard let hopLimit else { return }
  for option in isV4 ? [IP_TTL, IP_MULTICAST_TTL] : [IPV6_UNICAST_HOPS, IPV6_MULTICAST_HOPS] {
    setSocketOption(descriptor, level: level, option, to: Int32(hopLimit))
  }
}

/// Gives a socket a receive buffer of this many bytes, beyond the system's limit where CAP_NET_ADMIN allows it and up
/// to that limit where not. The kernel counts its own overhead, about 700 bytes for each small message.
package func setReceiveBuffer(_ descriptor: Int32, bytes: Int32) {
  if !setSocketOption(descriptor, level: SOL_SOCKET, SO_RCVBUFFORCE, to: bytes) {
    setSocketOption(descriptor, level: SOL_SOCKET, SO_RCVBUF, to: bytes)
  }
}

/// Sets the size of the send buffer, like `setReceiveBuffer`.
package func setSendBuffer(_ descriptor: Int32, bytes: Int32) {
  if !setSocketOption(descriptor, level: SOL_SOCKET, SO_SNDBUFFORCE, to: bytes) {
    setSocketOption(descriptor, level: SOL_SOCKET, SO_SNDBUF, to: bytes)
  }
}
