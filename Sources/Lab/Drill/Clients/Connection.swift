// The client for a few long-lived connections: a socket that the drill or a test holds itself.

import Base
import CLinux
import Glibc
import System
import Testbed

/// One TCP connection, to a web server or to a socket of its own. It is closed when it is released.
package final class Connection: Sendable {
  enum Mode {
    /// Connecting, sending and receiving block for at most this long.
    case blocking(Duration)
    /// No call blocks, and closing sends a reset, so that the source port is free again at once.
    case nonblocking
  }

  let descriptor: Int32
  /// The server's end, if this object holds it too.
  private let server: Int32?

  private static let request: [UInt8] = Array("GET / HTTP/1.1\r\nHost: \(Lab.virtualAddress)\r\n\r\n".utf8)

  /// Connects to a web server from the namespace of the calling thread. A nonblocking socket may still be connecting.
  init(to address: String, from sourcePort: UInt16 = 0, mode: Mode) throws(DrillError) {
    descriptor = try Self.connect(to: address, port: Service.port, from: sourcePort, mode: mode, in: nil)
    server = nil
  }

  /// Connects two namespaces, and holds both ends. The dual-stack listener is closed again.
  package init(
    from source: String,
    _ sourcePort: UInt16 = 0,
    to address: String,
    port: UInt16 = 7000,
    servedIn target: String
  ) throws(DrillError) {
    let mode: Mode = .blocking(.seconds(10))
    let listener: Int32 = try Self.socket(AF_INET6, mode: mode, in: target)
    defer { close(listener) }
    setSocketOption(listener, level: SOL_SOCKET, SO_REUSEADDR, to: 1)
    guard SocketName(IPAddress(v6: 0), port: port).with({ bind(listener, $0, $1) }) == 0, listen(listener, 1) == 0
    else { throw .system("listen on", "port \(port)") }
    let client: Int32 = try Self.connect(to: address, port: port, from: sourcePort, mode: mode, in: source)
    let accepted: Int32 = accept(listener, nil, nil)
    guard accepted >= 0 else {
      defer { close(client) }
      throw .system("accept", "a connection to \(address)")
    }
    descriptor = client
    server = accepted
  }

  deinit {
    close(descriptor)
    if let server { close(server) }
  }

  // MARK: - With a web server

  /// Sends an HTTP request, and returns whether the kernel took it.
  func sendRequest() -> Bool {
    send(descriptor, Self.request, Self.request.count, Int32(MSG_NOSIGNAL)) == Self.request.count
  }

  /// Reads an answer, which is small enough to arrive in one segment. The result is that of recv(2).
  func receive() -> Int {
    withUnsafeTemporaryAllocation(byteCount: 4_096, alignment: 1) { recv(descriptor, $0.baseAddress, $0.count, 0) }
  }

  /// Waits for an event of poll(2), an error or the end of the connection.
  func isReady(for event: Int32, within timeout: Duration) -> Bool {
    Self.isReady(descriptor, for: event, within: timeout)
  }

  /// Clears an ICMP error that did not end the connection. Until then, poll(2) keeps reporting it.
  func clearError() {
    var error: Int32 = 0
    var length = socklen_t(MemoryLayout<Int32>.size)
    getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &length)
  }

  /// The kernel's statistics of the connection; see tcp(7).
  var statistics: tcp_info {
    var statistics = tcp_info()
    var length = socklen_t(MemoryLayout<tcp_info>.size)
    getsockopt(descriptor, Int32(IPPROTO_TCP), TCP_INFO, &statistics, &length)
    return statistics
  }

  /// How many segments the client has retransmitted.
  var retransmissions: Int { Int(statistics.tcpi_total_retrans) }

  // MARK: - With both ends

  /// Whether the client has seen a reset or a close. No data is left unread, so a readable socket has ended.
  package var isClientEnded: Bool { isReady(for: POLLIN, within: .zero) }
  package var isServerEnded: Bool { server.map { Self.isReady($0, for: POLLIN, within: .zero) } ?? false }
  package var isEnded: Bool { isClientEnded && isServerEnded }

  /// Whether a byte still gets from the client to the server.
  package func carries() -> Bool { server.map { Self.transfer(1, from: descriptor, to: $0) } ?? false }

  /// Whether some bytes still get from the server to the client.
  package func answers(bytes count: Int = 1) -> Bool {
    server.map { Self.transfer(count, from: $0, to: descriptor) } ?? false
  }

  // MARK: - Sockets

  private static func transfer(_ count: Int, from sender: Int32, to receiver: Int32) -> Bool {
    var bytes = [UInt8](repeating: 1, count: count)
    return send(sender, bytes, count, Int32(MSG_NOSIGNAL)) == count
      && recv(receiver, &bytes, count, Int32(MSG_WAITALL)) == count
  }

  private static func isReady(_ descriptor: Int32, for event: Int32, within timeout: Duration) -> Bool {
    var entry = pollfd(fd: descriptor, events: Int16(event), revents: 0)
    return poll(&entry, 1, Int32(max(timeout.milliseconds, 0))) > 0
  }

  private static func connect(
    to address: String,
    port: UInt16,
    from sourcePort: UInt16,
    mode: Mode,
    in namespace: String?
  )
    throws(DrillError) -> Int32
  {
    guard let remote = IPAddress(address) else { throw DrillError("connect to", address, "not an IP address") }
    let descriptor: Int32 = try socket(remote.family == .v4 ? AF_INET : AF_INET6, mode: mode, in: namespace)
    let source = SocketName(remote.family == .v4 ? IPAddress(v4: 0) : IPAddress(v6: 0), port: sourcePort)
    if sourcePort == 0 || source.with({ bind(descriptor, $0, $1) }) == 0 {
      if SocketName(remote, port: port).with({ Glibc.connect(descriptor, $0, $1) }) == 0 { return descriptor }
      if errno == EINPROGRESS, case .nonblocking = mode { return descriptor }
    }
    defer { close(descriptor) }
    throw .system("connect to", address)
  }

  /// - Parameter namespace: The network namespace of the socket; nil for that of the calling thread.
  private static func socket(_ family: Int32, mode: Mode, in namespace: String?) throws(DrillError) -> Int32 {
    if let namespace {
      return try Worker.result(in: namespace) { () throws(DrillError) in try socket(family, mode: mode, in: nil) }
    }
    let descriptor: Int32 = Glibc.socket(family, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0)
    guard descriptor >= 0 else { throw .system("open", "a socket") }
    switch mode {
    case .blocking(let limit):
      let microseconds = Int(limit.nanoseconds / 1_000)
      var timeout = timeval(tv_sec: microseconds / 1_000_000, tv_usec: microseconds % 1_000_000)
      for option in [SO_SNDTIMEO, SO_RCVTIMEO] {
        setsockopt(descriptor, SOL_SOCKET, option, &timeout, socklen_t(MemoryLayout<timeval>.size))
      }
    case .nonblocking:
      _ = fcntl(descriptor, F_SETFL, O_NONBLOCK)
      var reset = linger(l_onoff: 1, l_linger: 0)
      setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &reset, socklen_t(MemoryLayout<linger>.size))
      // A program that the drill is just starting holds a copy of the previous socket until its exec.
      setSocketOption(descriptor, level: SOL_SOCKET, SO_REUSEADDR, to: 1)
    }
    return descriptor
  }
}
