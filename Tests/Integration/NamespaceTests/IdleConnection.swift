// Both ends of a TCP connection between two namespaces, held by the test itself.

import Base
import Glibc
import Synchronization
import System
import Testbed
import Testing

/// A connection on which nothing is said.
final class IdleConnection {
  private let client: Int32
  private let server: Int32

  /// Connects to a dual-stack listener, which is closed again.
  init(from source: String, _ own: UInt16 = 0, to address: String, port: UInt16 = 7000, servedIn target: String) throws
  {
    let listener: Int32 = try Self.socket(AF_INET6, in: target)
    defer { close(listener) }
    setSocketOption(listener, level: SOL_SOCKET, SO_REUSEADDR, to: 1)
    try SocketName(IPAddress(v6: 0), port: port).use(listener, bind)
    try #require(listen(listener, 1) == 0)
    let remote: IPAddress = try #require(IPAddress(address))
    client = try Self.socket(remote.family == .v4 ? AF_INET : AF_INET6, in: source)
    if own != 0 {
      try SocketName(remote.family == .v4 ? IPAddress(v4: 0) : IPAddress(v6: 0), port: own).use(client, bind)
    }
    try SocketName(remote, port: port).use(client, connect)
    server = accept(listener, nil, nil)
    try #require(server >= 0)
  }

  deinit {
    close(client)
    close(server)
  }

  /// Nobody writes, so a socket that becomes readable has ended.
  var isClientEnded: Bool { Self.isReadable(client) }
  var isServerEnded: Bool { Self.isReadable(server) }
  var isEnded: Bool { isClientEnded && isServerEnded }

  /// Whether a byte still gets from the client to the server.
  func carries() -> Bool {
    var byte: UInt8 = 1
    return send(client, &byte, 1, Int32(MSG_NOSIGNAL)) == 1 && recv(server, &byte, 1, 0) == 1
  }

  /// Whether some bytes still get from the server to the client.
  func answers(bytes count: Int = 1) -> Bool {
    var bytes = [UInt8](repeating: 1, count: count)
    return send(server, bytes, count, Int32(MSG_NOSIGNAL)) == count
      && recv(client, &bytes, count, Int32(MSG_WAITALL)) == count
  }

  private static func isReadable(_ descriptor: Int32) -> Bool {
    var entry = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    return poll(&entry, 1, 0) > 0
  }

  private static func socket(_ family: Int32, in namespace: String) throws -> Int32 {
    let made = Atomic<Int32>(-1)
    try Worker(in: namespace) {
      made.store(Glibc.socket(family, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0), ordering: .relaxed)
    }.join()
    let descriptor: Int32 = made.load(ordering: .relaxed)
    var timeout = timeval(tv_sec: 10, tv_usec: 0)
    for option in [SO_SNDTIMEO, SO_RCVTIMEO] {
      setsockopt(descriptor, SOL_SOCKET, option, &timeout, socklen_t(MemoryLayout<timeval>.size))
    }
    return descriptor
  }
}
