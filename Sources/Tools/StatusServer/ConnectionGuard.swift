// What keeps one client from holding a connection for ever: while a request is under way, something must get through.

import NIOCore
import NIOHTTPTypes

/// Ends a connection on which nothing gets on. Requests have no use for a body here, so it is not even kept.
final class ConnectionGuard: ChannelDuplexHandler, RemovableChannelHandler {
  typealias InboundIn = HTTPRequestPart
  typealias InboundOut = HTTPRequestPart
  typealias OutboundIn = HTTPResponsePart
  typealias OutboundOut = HTTPResponsePart

  /// How long a request may take to arrive, and each part of its answer to be read.
  static let patience = TimeAmount.seconds(10)

  private let patience: TimeAmount
  private var isAsking = false
  private var isAnswering = false
  private var timer: Scheduled<Void>?

  init(patience: TimeAmount = ConnectionGuard.patience) { self.patience = patience }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .head:
      (isAsking, isAnswering) = (true, true)
      restart(context)
      context.fireChannelRead(data)
    case .body: break
    case .end:
      isAsking = false
      context.fireChannelRead(data)
    }
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    if case .end = unwrapOutboundIn(data) { isAnswering = false }
    let written = promise ?? context.eventLoop.makePromise()
    let box = NIOLoopBound((self, context), eventLoop: context.eventLoop)
    written.futureResult.whenSuccess {
      let (handler, context) = box.value
      handler.restart(context)
    }
    context.write(data, promise: written)
  }

  func handlerRemoved(context: ChannelHandlerContext) { timer?.cancel() }

  private func restart(_ context: ChannelHandlerContext) {
    timer?.cancel()
    timer = nil
    guard isAsking || isAnswering, context.channel.isActive else { return }
    timer = context.eventLoop.assumeIsolated().scheduleTask(in: patience) { context.close(promise: nil) }
  }
}
