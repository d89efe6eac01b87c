// A client that needs no service: it pings the virtual address every millisecond, and never waits for an answer.

import Base
import CLinux
import Glibc
import Synchronization
import System
import Testbed

/// Finds the longest time without an echo reply.
final class Pinger: Sendable {
  private let longest = Mutex<Range<Instant>?>(nil)
  private let background = Background()

  /// An echo request (RFC 792) without data, whose identifier and sequence number are 0.
  private static let request: [UInt8] = [8, 0, 0xf7, 0xff, 0, 0, 0, 0]
  /// Where the ICMP type is, after an IP header without options.
  private static let typeOffset: Int = 20

  /// Starts pinging from a network namespace.
  init(in namespace: String) throws(DrillError) {
    try background.start(in: namespace, realtimePriority: Precedence.client) { [self] () throws(DrillError) in
      try ping()
    }
  }

  /// Stops pinging.
  ///
  /// - Returns: The longest time between two replies, or after the last one; nil without a reply.
  func stop() throws(DrillError) -> Range<Instant>? {
    try background.stop()
    return longest.withLock { $0 }
  }

  private func ping() throws(DrillError) {
    let descriptor: Int32 = socket(AF_INET, Int32(SOCK_RAW.rawValue) | O_CLOEXEC | O_NONBLOCK, Int32(IPPROTO_ICMP))
    guard descriptor >= 0 else { throw .system("open", "a raw socket") }
    defer { close(descriptor) }
    let address = SocketName(IPAddress(Lab.virtualAddress) ?? IPAddress(v4: 0))
    var reply = [UInt8](repeating: 0, count: 128)
    var last: Instant?
    while !background.isStopping {
      _ = address.with { sendto(descriptor, Self.request, Self.request.count, 0, $0, $1) }
      let now: Instant = MonotonicClock.now
      if let last { note(last..<now) }
      while recv(descriptor, &reply, reply.count, 0) > Self.typeOffset {
        if reply[Self.typeOffset] == 0 { last = now }
      }
      MonotonicClock.sleep(until: now + .milliseconds(1))
    }
  }

  private func note(_ silence: Range<Instant>) {
    longest.withLock { longest in
      let record: Duration = longest.map { $0.upperBound - $0.lowerBound } ?? .zero
      if silence.upperBound - silence.lowerBound > record { longest = silence }
    }
  }
}
