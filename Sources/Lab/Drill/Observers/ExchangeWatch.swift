// Records how long each request on a long-lived connection waits. Like an NFS mount it has no timeout, and it replaces a
// broken connection at once from the same port.

import Base
import CLinux
import Glibc
import Synchronization
import Testbed

/// One lasting HTTP connection, on a thread of its own.
final class ExchangeWatch: Sendable {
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

  /// How often a waiting client checks whether the run is over.
  private static let slice: Duration = .milliseconds(50)

  /// Connects in the background.
  ///
  /// - Parameter pause: The time between an answer and the next request; nil for an idle client, which asks only on a new
  ///   connection and at the end.
  init(to address: String, from port: UInt16, pause: Duration?, in namespace: String) throws(DrillError) {
    kind = pause == nil ? .idle : .busy
    name = "the \(kind) client of \(address)"
    let worker = try Worker(in: namespace, realtimePriority: Precedence.client) { [self] in
      var connection: Connection?
      while true {
        let isLast: Bool = isEnding
        let exchange: Exchange = exchange(over: &connection, to: address, from: port)
        exchanges.withLock { $0.append(exchange) }
        guard !isLast, exchange.isAnswered, let connection else { return }
        // The server sends nothing unasked, so a socket that becomes readable is broken.
        while !connection.isReady(for: POLLIN, within: pause ?? Self.slice), pause == nil, !isEnding {}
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

  /// Gets one answer, and reconnects as often as that takes.
  private func exchange(over connection: inout Connection?, to address: String, from port: UInt16) -> Exchange {
    let began: Instant = MonotonicClock.now
    var exchange = Exchange(began: began, ended: began)
    if let connection {
      let earlier: Int = connection.retransmissions
      exchange.isAnswered = ask(connection)
      let (now, later): (Instant, tcp_info) = (MonotonicClock.now, connection.statistics)
      if !exchange.isAnswered, !isOverdue { exchange.reset = now }
      if Int(later.tcpi_total_retrans) > earlier {
        exchange.retransmissions = Int(later.tcpi_total_retrans) - earlier
        exchange.backoff = now - began - Duration.milliseconds(later.tcpi_last_data_sent)
      }
    }
    while !exchange.isAnswered, !isOverdue {
      // The old socket must be closed before the new one binds to its port.
      connection = nil
      connection = try? Connection(to: address, from: port, mode: .nonblocking)
      if let connection { exchange.isAnswered = wait(for: POLLOUT, on: connection) && ask(connection) }
      if !exchange.isAnswered { MonotonicClock.sleep(for: .milliseconds(5)) }
    }
    exchange.ended = MonotonicClock.now
    return exchange
  }

  private func ask(_ connection: Connection) -> Bool {
    guard connection.sendRequest() else { return false }
    while wait(for: POLLIN, on: connection) {
      let count: Int = connection.receive()
      if count >= 0 || errno != EAGAIN { return count > 0 }
      connection.clearError()
    }
    return false
  }

  private func wait(for event: Int32, on connection: Connection) -> Bool {
    while !isOverdue {
      if connection.isReady(for: event, within: Self.slice) { return true }
    }
    return false
  }
}
