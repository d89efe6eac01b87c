// Clients that keep a connection open and say nothing, as a subscriber or a connection pool does. They send nothing until
// the run is over, so they add no traffic to the outage that is measured beside them.

import Base
import Glibc
import Synchronization
import Testbed

/// A few idle HTTP connections to the virtual address, and when they end.
final class WaitingClients: Sendable {
  /// When the youngest connection was opened.
  let opened: Instant
  private let state: State
  private let watcher: Mutex<Worker?>

  /// How many there are. Few, since they share the processors with the hosts.
  static let count: Int = 20

  /// What the threads share.
  private final class State: Sendable {
    /// The sockets that have not ended.
    let open = Mutex<[Int32]>([])
    let ends = Mutex<[Instant]>([])
    let stopping = Atomic<Bool>(false)
  }

  /// Opens the connections. Each has had one answer when this returns.
  init(in namespace: String) throws(DrillError) {
    let state = State()
    do throws(DrillError) {
      try Worker(in: namespace) { () throws(DrillError) in try Self.connect(state) }.join()
      watcher = Mutex(try Worker(realtimePriority: Precedence.bystander) { Self.watch(state) })
    } catch {
      for descriptor in state.open.withLock({ $0 }) { close(descriptor) }
      throw error
    }
    self.state = state
    opened = MonotonicClock.now
  }

  /// Whether every client has learnt that its connection is over.
  var haveAllEnded: Bool { state.open.withLock { $0.isEmpty } }

  /// Ends the wait. A client that has heard nothing asks once more: only that tells a living connection from a dead one.
  ///
  /// - Parameter fault: The moment from which resets are timed.
  func finish(since fault: Instant) -> ConnectionTally {
    let remaining: [Int32] = stopWatching()
    defer { for descriptor in remaining { close(descriptor) } }
    let deadline: Instant = MonotonicClock.now + .seconds(1)
    let finished: Int = remaining.filter(Self.ask).count { Self.isAnswered($0, by: deadline) }
    let resets: [Duration] = state.ends.withLock { $0 }.map { max($0 - fault, .zero) }
    return ConnectionTally(finished: finished, resets: resets, hung: remaining.count - finished)
  }

  /// Closes what is still open.
  func end() {
    for descriptor in stopWatching() { close(descriptor) }
  }

  /// - Returns: The sockets that have not ended, for the caller to close.
  private func stopWatching() -> [Int32] {
    state.stopping.store(true, ordering: .relaxed)
    try? watcher.withLock { $0.take() }?.join()
    return state.open.withLock { open in
      defer { open = [] }
      return open
    }
  }

  private static func connect(_ state: State) throws(DrillError) {
    var address: sockaddr_in = Prober.address(of: Lab.virtualAddress)
    for _ in 0..<count {
      let descriptor: Int32 = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0)
      guard descriptor >= 0 else { throw .system("open", "a socket") }
      state.open.withLock { $0.append(descriptor) }
      var timeout = timeval(tv_sec: 5, tv_usec: 0)
      setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
      let result: Int32 = withUnsafePointer(to: &address) { pointer in
        pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
          Glibc.connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
        }
      }
      guard result == 0 else { throw .system("connect to", Lab.virtualAddress) }
      guard ask(descriptor), isAnswered(descriptor, by: MonotonicClock.now + .seconds(5)) else {
        throw DrillError("reach", "the service at \(Lab.virtualAddress)", "no answer")
      }
    }
  }

  /// The server has nothing to say, so a socket that becomes readable has ended.
  private static func watch(_ state: State) {
    var polled: [pollfd] = state.open.withLock { $0 }.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    while !polled.isEmpty, !state.stopping.load(ordering: .relaxed) {
      guard poll(&polled, nfds_t(polled.count), 20) > 0 else { continue }
      let now: Instant = MonotonicClock.now
      for entry in polled where entry.revents != 0 {
        state.ends.withLock { $0.append(now) }
        state.open.withLock { $0.removeAll { $0 == entry.fd } }
        close(entry.fd)
      }
      polled.removeAll { $0.revents != 0 }
    }
  }

  private static func ask(_ descriptor: Int32) -> Bool {
    let request: [UInt8] = Array("GET / HTTP/1.1\r\nHost: \(Lab.virtualAddress)\r\n\r\n".utf8)
    return send(descriptor, request, request.count, Int32(MSG_NOSIGNAL)) == request.count
  }

  /// An answer is small and comes whole.
  private static func isAnswered(_ descriptor: Int32, by deadline: Instant) -> Bool {
    var entry = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    var buffer = [UInt8](repeating: 0, count: 1_024)
    let timeout = Int32(max((deadline - MonotonicClock.now).milliseconds, 0))
    return poll(&entry, 1, timeout) > 0 && recv(descriptor, &buffer, buffer.count, 0) > 0
  }
}
