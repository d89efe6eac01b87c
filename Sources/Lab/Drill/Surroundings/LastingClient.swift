// A client that behaves like an NFS mount: it keeps one connection without a timeout, and when that breaks it reconnects at once
// from the same port.

import Base
import CLinux
import Glibc
import Synchronization
import System
import Testbed

/// One lasting HTTP connection, on a thread of its own.
final class LastingClient: Sendable {
  /// One request, from the moment at which the client wanted an answer.
  struct Exchange: Sendable {
    let began: Instant
    /// When the answer came, or the client gave up.
    var ended: Instant
    var isAnswered = false
    /// When the client found its connection broken.
    var reset: Instant?
    /// How often TCP repeated the request, and how long after `began` it last did.
    var retransmissions = 0
    var backoff = Duration.zero
  }

  let name: String
  let kind: RunOutcome.Client.Kind
  private let exchanges = Mutex<[Exchange]>([])
  private let deadline = Mutex<Instant?>(nil)
  private let worker = Mutex<Worker?>(nil)

  /// Connects in the background.
  ///
  /// - Parameter pause: The time between an answer and the next request; nil for an idle client, which asks only on a new
  ///   connection and at the end.
  init(to address: String, from port: UInt16, pause: Duration?, in namespace: String) throws(DrillError) {
    kind = pause == nil ? .idle : .busy
    name = "the \(kind) client of \(address)"
    guard let server = IPAddress(address) else { throw DrillError("connect to", address, "not an IP address") }
    let worker = try Worker(in: namespace, realtimePriority: Precedence.client) { [self] in
      var connection = Connection(server: server, port: port) { self.isOverdue }
      defer { connection.close() }
      while true {
        let isLast: Bool = isEnding
        let exchange: Exchange = connection.exchange()
        exchanges.withLock { $0.append(exchange) }
        if isLast || !exchange.isAnswered { return }
        // The server says nothing unasked, so a socket that becomes readable is broken.
        while !connection.isReady(for: POLLIN, within: pause ?? Connection.slice), pause == nil, !isEnding {}
      }
    }
    self.worker.withLock { $0 = worker }
  }

  /// Whether the latest request was answered.
  var isConnected: Bool { exchanges.withLock { $0.last?.isAnswered ?? false } }

  /// Has the client ask once more, which alone tells a living idle connection from a dead one.
  func askLast(until moment: Instant) { deadline.withLock { $0 = moment } }

  /// Waits for the client's end, which `askLast` brings about.
  @discardableResult
  func finish() -> [Exchange] {
    try? worker.withLock { $0.take() }?.join()
    return exchanges.withLock { $0 }
  }

  private var isEnding: Bool { deadline.withLock { $0 != nil } }

  private var isOverdue: Bool { deadline.withLock { $0 }.map { $0 <= MonotonicClock.now } ?? false }
}

/// The socket of a lasting client.
private struct Connection {
  private let server: IPAddress
  private let port: UInt16
  private let isOverdue: () -> Bool
  private var descriptor: Int32 = -1

  /// How often a waiting client looks whether the run is over.
  static let slice = Duration.milliseconds(50)
  private static let request = Array("GET / HTTP/1.1\r\nHost: drill\r\n\r\n".utf8)

  init(server: IPAddress, port: UInt16, isOverdue: @escaping () -> Bool) {
    self.server = server
    self.port = port
    self.isOverdue = isOverdue
  }

  /// Gets one answer, over a new connection if need be.
  mutating func exchange() -> LastingClient.Exchange {
    let began: Instant = MonotonicClock.now
    var exchange = LastingClient.Exchange(began: began, ended: began)
    if descriptor >= 0 {
      let earlier: UInt32 = information.tcpi_total_retrans
      exchange.isAnswered = ask()
      let (now, later) = (MonotonicClock.now, information)
      if !exchange.isAnswered, !isOverdue() { exchange.reset = now }
      if later.tcpi_total_retrans > earlier {
        exchange.retransmissions = Int(later.tcpi_total_retrans - earlier)
        exchange.backoff = now - began - Duration.milliseconds(later.tcpi_last_data_sent)
      }
    }
    while !exchange.isAnswered, !isOverdue() {
      exchange.isAnswered = reconnect() && ask()
      if !exchange.isAnswered { MonotonicClock.sleep(for: .milliseconds(5)) }
    }
    exchange.ended = MonotonicClock.now
    return exchange
  }

  func isReady(for event: Int32, within timeout: Duration) -> Bool {
    var entry = pollfd(fd: descriptor, events: Int16(event), revents: 0)
    return poll(&entry, 1, Int32(timeout.milliseconds)) > 0
  }

  mutating func close() {
    if descriptor >= 0 { Glibc.close(descriptor) }
    descriptor = -1
  }

  private var information: tcp_info {
    var information = tcp_info()
    var length = socklen_t(MemoryLayout<tcp_info>.size)
    getsockopt(descriptor, Int32(IPPROTO_TCP), TCP_INFO, &information, &length)
    return information
  }

  private mutating func reconnect() -> Bool {
    close()
    let descriptor: Int32 = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC | O_NONBLOCK, 0)
    self.descriptor = descriptor
    // Closing by a reset frees the port at once.
    var reset = linger(l_onoff: 1, l_linger: 0)
    setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &reset, socklen_t(MemoryLayout<linger>.size))
    // A program that the drill is just starting may hold the closed socket until its exec.
    var yes: Int32 = 1
    setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
    guard SocketName(IPAddress(v4: 0), port: port).with({ bind(descriptor, $0, $1) }) == 0 else { return false }
    let result: Int32 = SocketName(server, port: Service.port).with { connect(descriptor, $0, $1) }
    return (result == 0 || errno == EINPROGRESS) && wait(for: POLLOUT)
  }

  /// An answer is small and comes whole.
  private func ask() -> Bool {
    guard send(descriptor, Self.request, Self.request.count, Int32(MSG_NOSIGNAL)) > 0 else { return false }
    var buffer = [UInt8](repeating: 0, count: 1_024)
    while wait(for: POLLIN) {
      let count: Int = recv(descriptor, &buffer, buffer.count, 0)
      if count >= 0 || errno != EAGAIN { return count > 0 }
      // An ICMP error that TCP outlives: poll(2) reports it until it is fetched.
      var error: Int32 = 0
      var length = socklen_t(MemoryLayout<Int32>.size)
      getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &length)
    }
    return false
  }

  private func wait(for event: Int32) -> Bool {
    while !isOverdue() {
      if isReady(for: event, within: Self.slice) { return true }
    }
    return false
  }
}
