// Records when idle connections are reset, as a subscriber or a connection pool would notice it. The connections send
// nothing until the run is over, so they add no traffic to the outage that is measured beside them.

import Base
import Glibc
import Synchronization
import Testbed

/// Watches a few idle connections to the web server at the VIP.
final class ResetWatch: Sendable {
  /// When the last connection was opened.
  let opened: Instant
  /// The connections that have not ended.
  private let open: Mutex<[Connection]>
  private let resets = Mutex<[Instant]>([])
  private let background = Background()

  /// The number of connections. It is small, since the watch shares the CPUs with the hosts.
  static let count: Int = 20

  /// Opens the connections. Each has had one answer when this returns.
  init(in namespace: String) throws(DrillError) {
    open = Mutex(try Worker.result(in: namespace) { () throws(DrillError) in try Self.connect() })
    opened = MonotonicClock.now
    try background.start(realtimePriority: Precedence.bystander) { [self] in watch() }
  }

  /// Whether every client has learnt that its connection is over.
  var haveAllEnded: Bool { open.withLock { $0.isEmpty } }

  /// Stops watching, and sends a request on each remaining connection, since only that tells a live one from a dead one.
  ///
  /// - Parameter fault: The moment from which resets are timed.
  func finish(since fault: Instant) -> ConnectionTally {
    let remaining: [Connection] = end()
    let deadline: Instant = MonotonicClock.now + .seconds(1)
    let finished: Int = remaining.filter { $0.sendRequest() }.count {
      $0.isReady(for: POLLIN, within: deadline - MonotonicClock.now) && $0.receive() > 0
    }
    let delays: [Duration] = resets.withLock { $0 }.map { max($0 - fault, .zero) }
    return ConnectionTally(finished: finished, resets: delays, hung: remaining.count - finished)
  }

  /// Stops watching, and gives up the connections that have not ended.
  @discardableResult
  func end() -> [Connection] {
    try? background.stop()
    return open.withLock { open in
      defer { open = [] }
      return open
    }
  }

  private static func connect() throws(DrillError) -> [Connection] {
    try (0..<count).map { (_: Int) throws(DrillError) in
      let connection = try Connection(to: Lab.virtualAddress, mode: .blocking(.seconds(5)))
      guard connection.sendRequest(), connection.receive() > 0 else {
        throw DrillError("reach", "the service at \(Lab.virtualAddress)", "no answer")
      }
      return connection
    }
  }

  /// The server sends nothing unasked, so a socket that becomes readable has ended.
  private func watch() {
    var polled: [pollfd] = open.withLock { $0.map { pollfd(fd: $0.descriptor, events: Int16(POLLIN), revents: 0) } }
    while !polled.isEmpty, !background.isStopping {
      guard poll(&polled, nfds_t(polled.count), 20) > 0 else { continue }
      let now: Instant = MonotonicClock.now
      for entry in polled where entry.revents != 0 {
        resets.withLock { $0.append(now) }
        open.withLock { $0.removeAll { $0.descriptor == entry.fd } }
      }
      polled.removeAll { $0.revents != 0 }
    }
  }
}
