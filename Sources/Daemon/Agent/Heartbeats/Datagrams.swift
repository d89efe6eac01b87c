// Reading past NIO, which reads no socket for as long as some timer is due, and makes a buffer for each datagram.

import Base
import CLinux
import Glibc
import NIOCore
import System

/// So many datagrams are read before timers get their turn.
private let datagramsAtOnce = 256

/// Hands on the datagrams that have arrived, each cut to a size in bytes, with its sender. A socket that is flooded
/// does not keep the timers waiting, though.
///
/// - Returns: How many there were.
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

/// How much comes in on a socket: a bucket that leaks 8,000 datagrams a second. Pure.
struct RateMeter {
  private var level = 0
  private var since = Instant(nanoseconds: 0)

  /// The time in which one datagram leaks.
  private static let spacing = Duration.microseconds(125)
  /// More than the heartbeat of a thousand groups has.
  private static let burst = 64

  /// Whether more comes in than peers send.
  var isFlood: Bool { level > Self.burst }

  /// Takes how many datagrams were read.
  mutating func note(_ count: Int, at now: Instant) {
    let leaked = Int((now - since).nanoseconds / Self.spacing.nanoseconds)
    since = since + Self.spacing * leaked
    // However long a flood was, it is forgotten within milliseconds.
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
  /// How many readings in a row have left something behind.
  private var incompleteReads = 0

  /// How long a datagram may wait in a flood: the shortest time between two challenges.
  private static let pause = TimeAmount.milliseconds(1)

  /// - Parameter readPending: Hands on what has arrived, and says how many datagrams that was.
  init(clock: @escaping () -> Instant = { BootClock.now }, readPending: @escaping () -> Int) {
    (self.clock, self.readPending) = (clock, readPending)
  }

  func channelReadComplete(context: ChannelHandlerContext) { take(readPending(), besides: 1) }

  /// NIO asks here whether it is to watch the socket again.
  func read(context: ChannelHandlerContext) {
    guard rate.isFlood, incompleteReads == 0 else { return context.read() }
    context.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) { [self] in
      // The descriptor of a socket that was closed may be another's by now.
      guard context.channel.isActive else { return }
      take(readPending())
      read(context: context)
    }
  }

  /// An ICMP answer for a host that is down is no reason to stop listening.
  func errorCaught(context: ChannelHandlerContext, error: any Error) {}

  private func take(_ count: Int, besides first: Int = 0) {
    incompleteReads = count < datagramsAtOnce ? 0 : incompleteReads + 1
    // A real-time thread that never sleeps is killed (`Realtime.longestRun`). Sleep only now and then: getting the CPU
    // back may take long enough to delay a heartbeat.
    if incompleteReads % 64 == 63 { usleep(50) }
    rate.note(first + count, at: clock())
  }
}
