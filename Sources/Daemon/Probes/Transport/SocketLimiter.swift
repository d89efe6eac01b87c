// The first handler in the pipeline of a probe's connection, directly above the socket.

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
final class SocketLimiter: ChannelDuplexHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer
  typealias OutboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private let limit: Int
  private var remaining: Int
  private var context: ChannelHandlerContext?

  /// - Parameter limit: How many bytes one answer may have.
  init(limit: Int) {
    self.limit = limit
    remaining = limit
  }

  /// Resets the byte count for the next response.
  func reset() { remaining = limit }

  /// Closes the socket at once, skipping any shutdown messages of TLS or HTTP/2.
  func closeSocket() { context?.close(promise: nil) }

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard remaining >= 0 else { return }
    remaining -= unwrapInboundIn(data).readableBytes
    if remaining >= 0 {
      context.fireChannelRead(data)
    } else {
      context.fireErrorCaught(AnswerTooLong())
    }
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    let promise = promise ?? context.eventLoop.makePromise(of: Void.self)
    promise.futureResult.assumeIsolated().whenFailure { [self] error in
      if error is IOError { self.context?.fireErrorCaught(error) }
    }
    context.write(data, promise: promise)
  }
}
