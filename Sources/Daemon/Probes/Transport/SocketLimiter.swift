// The first handler in the pipeline of a probe's connection, directly above the socket.

import Glibc
import Health
import NIOCore

/// The response exceeded the probe's size limit.
struct AnswerTooLong: Error {}

/// The channel handler next to the socket.
///
/// - It limits the bytes received for one response, in all protocol layers. Input past the limit is dropped, and
///   `AnswerTooLong` is raised once.
/// - It can close the socket without a shutdown message from any higher protocol.
/// - It raises the error of a failed write. NIO tells only the writer, which may ignore it, and then closes, so a reset
///   would look like any other close.
/// - It notes whether the service has ever read from or written to the connection.
final class SocketLimiter: ChannelDuplexHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer
  typealias OutboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private let limit: Int
  private var remaining: Int
  private var context: ChannelHandlerContext?
  private var hasWritten: Bool = false
  /// Whether the service has sent something, or has read the request before closing.
  private var wasTaken: Bool = false

  /// - Parameter limit: How many bytes one answer may have.
  init(limit: Int) {
    self.limit = limit
    remaining = limit
  }

  /// The sign that the service may not have taken this connection. Nil if it has.
  func sign(hasEnded: Bool) -> Fullness.Sign? {
    guard !wasTaken else { return nil }
    guard !hasEnded else { return .closedUnread }
    guard let channel = context?.channel, channel.isActive else { return .connecting }
    return channel.localAddress?.port.map { Fullness.Sign.unanswered(port: UInt16(truncatingIfNeeded: $0)) }
  }

  /// Resets the byte count for the next response.
  func reset() { remaining = limit }

  /// Closes the socket at once, skipping any shutdown messages of TLS or HTTP/2.
  func closeSocket() { context?.close(promise: nil) }

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    wasTaken = true
    guard remaining >= 0 else { return }
    remaining -= unwrapInboundIn(data).readableBytes
    if remaining >= 0 {
      context.fireChannelRead(data)
    } else {
      context.fireErrorCaught(AnswerTooLong())
    }
  }

  // Without any data before it, this is the end of the stream. Closing a socket with unread data sends a reset, so a FIN
  // that acknowledges the request proves that the service has read it.
  func channelReadComplete(context: ChannelHandlerContext) {
    if !wasTaken, hasWritten, let socket = context.channel as? any SocketOptionProvider {
      socket.getTCPInfo().assumeIsolated().whenSuccess { [self] info in
        wasTaken = Int(info.tcpi_state) == Int(TCP_CLOSE_WAIT) && info.tcpi_unacked == 0
      }
    }
    context.fireChannelReadComplete()
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    hasWritten = true
    let promise = promise ?? context.eventLoop.makePromise(of: Void.self)
    promise.futureResult.assumeIsolated().whenFailure { [self] error in
      if error is IOError { self.context?.fireErrorCaught(error) }
    }
    context.write(data, promise: promise)
  }
}
