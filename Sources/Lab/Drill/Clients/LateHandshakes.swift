// The client gives an attempt up before TCP would repeat its SYN; a program waits. So some of the sockets that were given
// up stay open, to show how long. That takes no connections beyond those that measure the outage.

import Base
import Glibc

/// Connections whose SYN had no answer in time.
struct LateHandshakes {
  /// The longest time that one took to be accepted or refused.
  private(set) var slowest: Duration = .zero
  private var waiting: [(descriptor: Int32, start: Instant)] = []

  /// The first of an outage wait longest, so a few are enough.
  private static let capacity: Int = 8
  /// Longer than the third retransmission of a SYN takes, 7 s.
  private static let timeout: Duration = .seconds(10)

  var isEmpty: Bool { waiting.isEmpty }

  /// Takes over a socket that is still connecting.
  mutating func adopt(_ descriptor: Int32, start: Instant) {
    if waiting.count < Self.capacity { waiting.append((descriptor, start)) } else { close(descriptor) }
  }

  mutating func advance(now: Instant) {
    guard !isEmpty else { return }
    var polled: [pollfd] = waiting.map { pollfd(fd: $0.descriptor, events: Int16(POLLOUT), revents: 0) }
    poll(&polled, nfds_t(polled.count), 0)
    for index in waiting.indices.reversed() {
      let waited: Duration = now - waiting[index].start
      guard polled[index].revents != 0 || waited >= Self.timeout else { continue }
      slowest = max(slowest, waited)
      close(waiting.remove(at: index).descriptor)
    }
  }
}
