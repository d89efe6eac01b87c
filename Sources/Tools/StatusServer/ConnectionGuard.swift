// Enforces the limits of a connection, and tells the client which one it has exceeded.

import Control
import HTTPTypes
import NIOCore
import NIOHTTP1
import NIOHTTPTypes
import Synchronization

/// The number of connections that one server has admitted.
final class ConnectionCount: Sendable {
  private let count = Mutex<Int>(0)

  /// Counts a connection, unless the limit is reached.
  func admit() -> Bool {
    count.withLock { (count: inout Int) -> Bool in
      guard count < ConnectionGuard.connectionLimit else { return false }
      count += 1
      return true
    }
  }

  func release() { count.withLock { $0 -= 1 } }
}

/// Refuses oversized requests and surplus connections, and closes a connection that stalls. It discards request bodies.
final class ConnectionGuard: ChannelDuplexHandler, RemovableChannelHandler {
  typealias InboundIn = HTTPRequestPart
  typealias InboundOut = HTTPRequestPart
  typealias OutboundIn = HTTPResponsePart
  typealias OutboundOut = HTTPResponsePart

  static let connectionLimit: Int = 512
  /// The most bytes in the head of a request, and in its body.
  static let sizeLimit: Int = 16 << 10
  static let fieldLimit: Int = 100
  /// How long a request may take to arrive, and each part of its answer to be read.
  static let patience: TimeAmount = .seconds(10)
  /// How long a refused client may go on sending. Closing with unread data would reset the connection, and lose the answer.
  static let linger: TimeAmount = .seconds(2)

  private enum State {
    case serving
    /// The refusal waits for the answers to earlier requests.
    case refusing(Refusal)
    case refused
  }

  private let connections: ConnectionCount
  private var state: State = .serving
  private var isAsking: Bool = false
  /// The number of requests that were passed on, and are not answered yet.
  private var unanswered: Int = 0
  /// A request with a chunked body waits here until its size is known, so that a refused one has no effect.
  private var chunked: (head: HTTPRequest, size: Int)?
  private var timer: Scheduled<Void>?

  init(_ connections: ConnectionCount) { self.connections = connections }

  func channelActive(context: ChannelHandlerContext) {
    context.fireChannelActive()
    guard connections.admit() else { return refuse(.tooManyConnections, context) }
    context.channel.closeFuture.whenComplete { [connections] _ in connections.release() }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard case .serving = state else { return }
    switch unwrapInboundIn(data) {
    case .head(let head):
      let size: Int = head.headerFields[.contentLength].map { Int($0) ?? .max } ?? 0
      guard size <= Self.sizeLimit else { return refuse(.bodyTooLarge, context) }
      isAsking = true
      restart(context)
      if head.headerFields.contains(.transferEncoding) { chunked = (head, 0) } else { pass(head, context) }
    case .body(let bytes):
      chunked?.size += bytes.readableBytes
      if let chunked, chunked.size > Self.sizeLimit { refuse(.bodyTooLarge, context) }
    case .end:
      isAsking = false
      if let request = chunked.take() { pass(request.head, context) }
      context.fireChannelRead(data)
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // After its first error, the decoder reports all further bytes as errors too.
    guard case .serving = state else { return }
    guard case HTTPParserError.headerOverflow = error else { return context.fireErrorCaught(error) }
    refuse(.headTooLarge, context)
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    let part: HTTPResponsePart = unwrapOutboundIn(data)
    // The server also answers malformed requests, which were never counted.
    if case .end = part { unanswered = max(unanswered - 1, 0) }
    let written: EventLoopPromise<Void> = promise ?? context.eventLoop.makePromise()
    written.futureResult.assumeIsolated().whenSuccess { self.restart(context) }
    context.write(data, promise: written)
    if case .refusing(let refusal) = state { refuse(refusal, context) }
  }

  func handlerRemoved(context: ChannelHandlerContext) { timer?.cancel() }

  private func pass(_ head: HTTPRequest, _ context: ChannelHandlerContext) {
    unanswered += 1
    context.fireChannelRead(wrapInboundOut(.head(head)))
  }

  private func refuse(_ refusal: Refusal, _ context: ChannelHandlerContext) {
    guard unanswered == 0 else {
      state = .refusing(refusal)
      return
    }
    state = .refused
    restart(context)
    let body = ByteBuffer(string: refusal.json)
    let headers: HTTPFields = [
      .contentType: "application/json", .contentLength: "\(body.readableBytes)", .connection: "close",
    ]
    context.write(wrapOutboundOut(.head(HTTPResponse(status: refusal.status, headerFields: headers))), promise: nil)
    context.write(wrapOutboundOut(.body(body)), promise: nil)
    context.writeAndFlush(wrapOutboundOut(.end(nil))).assumeIsolated().whenSuccess {
      context.close(mode: .output, promise: nil)
    }
  }

  private func restart(_ context: ChannelHandlerContext) {
    timer?.cancel()
    timer = nil
    let isRefused: Bool = if case .refused = state { true } else { false }
    guard isRefused || isAsking || unanswered > 0, context.channel.isActive else { return }
    timer = context.eventLoop.assumeIsolated().scheduleTask(in: isRefused ? Self.linger : Self.patience) {
      context.close(promise: nil)
    }
  }
}

extension Refusal {
  private static let size: String = "\(ConnectionGuard.sizeLimit >> 10) KiB"

  fileprivate static let tooManyConnections = Refusal(
    .serviceUnavailable,
    Failure(.busy, "the limit of \(ConnectionGuard.connectionLimit) connections is reached", hint: "try again later")
  )
  fileprivate static let headTooLarge = Refusal(
    .requestHeaderFieldsTooLarge,
    Failure(
      .badRequest,
      "the request line and headers exceed the limit of \(size) or \(ConnectionGuard.fieldLimit) fields",
      hint: "shorten the URL, or send fewer headers and cookies"
    )
  )
  fileprivate static let bodyTooLarge = Refusal(
    .contentTooLarge,
    Failure(.badRequest, "the request body exceeds the limit of \(size)", hint: "no path takes a body")
  )
}
