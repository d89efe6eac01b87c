// The TCP connection to a router. None of its options needs a capability.

import BGP
import Base
import Glibc
import System

extension BufferedSocket {
  /// IPV6_ADDR_PREFERENCES and IPV6_PREFER_SRC_PUBLIC of linux/in6.h (RFC 5014).
  private static let addressPreferences: Int32 = 72
  private static let publicSource: Int32 = 2

  /// Begins to connect. The socket becomes writable when that has ended, and `pendingError` says how.
  static func connecting(to peer: BGPPeer, hopLimit: UInt8, password: [UInt8]?) throws(SystemError) -> BufferedSocket {
    let family: IPAddress.Family = peer.address.family
    let number = try OwnedDescriptor.socket(
      to: "open a TCP socket",
      family: family == .v4 ? AF_INET : AF_INET6,
      type: Int32(SOCK_STREAM.rawValue)
    )
    .release()
    let socket = BufferedSocket(owning: number)
    sendAsNetworkControl(number, family, hopLimit: hopLimit)
    setSocketOption(number, level: Int32(IPPROTO_TCP), TCP_NODELAY, to: 1)
    // A temporary source address would break the session when it expires.
    if family == .v6 { setSocketOption(number, level: Int32(IPPROTO_IPV6), addressPreferences, to: publicSource) }
    // A router that sends keepalives and reads nothing would never learn of a withdrawal (RFC 9687).
    let patience = Int32(clamping: max(peer.holdTime, BGPSession.connectTimeout * 2).nanoseconds / 1_000_000)
    setSocketOption(number, level: Int32(IPPROTO_TCP), TCP_USER_TIMEOUT, to: patience)
    let index: Int32 = try peer.interface.map(socket.bind(toInterface:)) ?? 0
    let router = SocketName(peer.address, port: peer.port, interface: index)
    if let password { try socket.sign(for: router, with: password) }
    if let source = peer.source, SocketName(source, interface: index).with({ Glibc.bind(number, $0, $1) }) != 0 {
      throw .last("bind \(source)")
    }
    guard router.with({ connect(number, $0, $1) }) == 0 || errno == EINPROGRESS else {
      throw .last("connect to \(peer.id)")
    }
    return socket
  }

  /// Returns the interface's index.
  private func bind(toInterface name: String) throws(SystemError) -> Int32 {
    let index = Int32(bitPattern: if_nametoindex(name))
    guard index != 0, setSocketOption(descriptor, level: SOL_SOCKET, SO_BINDTOIFINDEX, to: index) else {
      throw .last("bind to interface \(name)")
    }
    return index
  }

  /// Enables TCP MD5 signatures (RFC 2385).
  private func sign(for router: SocketName, with password: [UInt8]) throws(SystemError) {
    let operation = "set the TCP MD5 password"
    guard password.count <= TCP_MD5SIG_MAXKEYLEN else { throw SystemError(operation, code: EINVAL) }
    var option = tcp_md5sig()
    option.tcpm_keylen = UInt16(password.count)
    withUnsafeMutableBytes(of: &option.tcpm_key) { $0.copyBytes(from: password) }
    withUnsafeMutableBytes(of: &option.tcpm_addr) { (place: UnsafeMutableRawBufferPointer) in
      router.with { place.copyMemory(from: UnsafeRawBufferPointer(start: $0, count: Int($1))) }
    }
    guard setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_MD5SIG, &option, socklen_t(MemoryLayout<tcp_md5sig>.size)) == 0
    else {
      let code: Int32 = errno
      throw SystemError(
        operation,
        cause: Errno(code: code, detail: code == ENOPROTOOPT ? "the kernel lacks CONFIG_TCP_MD5SIG" : nil)
      )
    }
  }

  /// Why connecting has failed; nil when it has not.
  var pendingError: Errno? {
    var code: Int32 = 0
    var length = socklen_t(MemoryLayout<Int32>.size)
    guard getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &length) == 0 else { return .current }
    return code == 0 ? nil : Errno(code: code)
  }

  /// Whether the kernel holds bytes that it could not send yet, as behind a closed window.
  var isBlocked: Bool {
    // With this limit the socket is writable only while nothing is unsent. 0 restores the default.
    setSocketOption(descriptor, level: Int32(IPPROTO_TCP), TCP_NOTSENT_LOWAT, to: 1)
    defer { setSocketOption(descriptor, level: Int32(IPPROTO_TCP), TCP_NOTSENT_LOWAT, to: 0) }
    var look = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    return poll(&look, 1, 0) == 0
  }

  /// This host's end of the connection.
  var localAddress: IPAddress? {
    var storage = sockaddr_storage()
    var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
    return withUnsafeMutableBytes(of: &storage) { (bytes: UnsafeMutableRawBufferPointer) in
      let name: UnsafeMutablePointer<sockaddr>? = bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self)
      return getsockname(descriptor, name, &length) == 0 ? IPAddress(UnsafePointer(name)) : nil
    }
  }
}

extension BGPDisconnection {
  init(_ error: SystemError) {
    switch error.code {
    case ECONNREFUSED: self = .refused
    case EHOSTUNREACH, ENETUNREACH: self = .unreachable
    case ETIMEDOUT: self = .timedOut
    case ECONNRESET, EPIPE: self = .closed
    default: self = .failed("\(error)")
    }
  }
}
