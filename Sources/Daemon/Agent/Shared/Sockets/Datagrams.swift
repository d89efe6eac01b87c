// Reads datagrams directly, because NIO reads no socket while a timer is due, and allocates a buffer per datagram.

import Base
import CLinux
import Glibc
import NIOCore
import System

/// The most datagrams that are read before timers get their turn.
private let datagramsAtOnce = 256

/// Passes each pending datagram, truncated to `size` bytes, and its sender to `receive`. Stops after a fixed number, so
/// that a flooded socket does not delay the timers.
///
/// - Returns: The number of datagrams read.
func readDatagrams(
  from socket: Int32,
  upTo size: Int,
  _ receive: (UnsafeRawBufferPointer, _ sender: UnsafePointer<sockaddr>) -> Void
) -> Int {
  withUnsafeTemporaryAllocation(of: arrival.self, capacity: MOST_DATAGRAMS) { arrivals in
    withUnsafeTemporaryAllocation(byteCount: size * MOST_DATAGRAMS, alignment: 8) { bytes in
      for before in stride(from: 0, to: datagramsAtOnce, by: MOST_DATAGRAMS) {
        let count = max(Int(receive_datagrams(socket, bytes.baseAddress, size, arrivals.baseAddress)), 0)
        for number in 0..<count {
          let datagram = UnsafeRawBufferPointer(rebasing: bytes[(number * size)...].prefix(arrivals[number].size))
          withUnsafePointer(to: arrivals[number].sender) {
            receive(datagram, UnsafeRawPointer($0).assumingMemoryBound(to: sockaddr.self))
          }
        }
        if count < MOST_DATAGRAMS { return before + count }
      }
      return datagramsAtOnce
    }
  }
}

/// Detects a flood on a socket with a leaky bucket that drains 8,000 datagrams a second. Does no I/O.
struct RateMeter {
  private var level = 0
  private var since = Instant(nanoseconds: 0)

  /// The time in which one datagram drains from the bucket.
  private static let spacing = Duration.microseconds(125)
  /// The largest burst that is not a flood. It exceeds the datagrams of one heartbeat for a thousand groups.
  private static let burst = 64

  /// Whether datagrams arrive faster than peers would send them.
  var isFlood: Bool { level > Self.burst }

  /// Records that `count` datagrams were read.
  mutating func note(_ count: Int, at now: Instant) {
    let leaked = Int((now - since).nanoseconds / Self.spacing.nanoseconds)
    since = since + Self.spacing * leaked
    // The level is capped, so that even a long flood is forgotten within milliseconds.
    level = min(max(level - leaked, 0) + count, 2 * Self.burst)
  }
}

/// Reads the remaining datagrams once NIO has read the first. A flooded socket is polled instead, as in NAPI: a wake-up
/// costs at least as much as refusing a datagram.
final class PendingDatagramReader: ChannelDuplexHandler {
  typealias InboundIn = NIOAny
  typealias OutboundIn = NIOAny

  private let readPending: () -> Int
  private let clock: () -> Instant
  private var rate = RateMeter()
  /// The number of consecutive reads that hit the limit before the socket was empty.
  private var incompleteReads = 0

  /// How long a datagram may wait in a flood: the shortest time between two challenges.
  private static let pause = TimeAmount.milliseconds(1)

  /// - Parameter readPending: Reads and handles the pending datagrams, and returns their number.
  init(clock: @escaping () -> Instant = { BootClock.now }, readPending: @escaping () -> Int) {
    self.clock = clock
    self.readPending = readPending
  }

  func channelReadComplete(context: ChannelHandlerContext) { take(readPending(), besides: 1) }

  /// NIO calls this to resume watching the socket. During a flood, the socket is polled with a timer instead.
  func read(context: ChannelHandlerContext) {
    guard rate.isFlood, incompleteReads == 0 else { return context.read() }
    context.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) { [self] in
      // If the socket was closed meanwhile, its descriptor number may have been reused.
      guard context.channel.isActive else { return }
      take(readPending())
      read(context: context)
    }
  }

  /// Ignores errors, since an ICMP error about a host that is down is no reason to stop listening.
  func errorCaught(context: ChannelHandlerContext, error: any Error) {}

  private func take(_ count: Int, besides first: Int = 0) {
    incompleteReads = count < datagramsAtOnce ? 0 : incompleteReads + 1
    // A real-time thread that never sleeps is killed (`Realtime.longestRun`). Sleep only now and then: getting the CPU
    // back may take long enough to delay a heartbeat.
    if incompleteReads % 64 == 63 { usleep(50) }
    rate.note(first + count, at: clock())
  }
}
