// One gRPC call on its own HTTP/2 stream: one request message, and a response of limited size.

import NIOCore
import NIOHPACK
import NIOHTTP2

/// The handler of a call's stream. Confined to one event loop.
final class GRPCCall: ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame.FramePayload
  typealias OutboundOut = HTTP2Frame.FramePayload

  enum Event {
    case sent
    case headers(HPACKHeaders, isLast: Bool)
    /// A DATA frame has arrived and was appended to `answer`.
    case data(isLast: Bool)
    case tooLong
    case reset(HTTP2ErrorCode)
  }

  private let head: HPACKHeaders
  private let message: [UInt8]
  private let limit: Int
  /// Whether the request stream stays open after the message, until `endRequest` is called.
  let isStream: Bool
  private let report: (GRPCCall, Event) -> Void
  private var stream: (any Channel)?
  /// The body so far, with its gRPC framing.
  private(set) var answer: [UInt8] = []

  /// - Parameter limit: The maximum size of the response body in bytes.
  init(
    _ head: HPACKHeaders,
    _ message: [UInt8],
    limit: Int,
    isStream: Bool = false,
    report: @escaping (GRPCCall, Event) -> Void
  ) {
    (self.head, self.message, self.limit, self.isStream, self.report) = (head, message, limit, isStream, report)
  }

  /// The request headers for a method.
  static func head(_ path: String, at authority: String, overTLS isSecure: Bool) -> HPACKHeaders {
    HPACKHeaders([
      (":method", "POST"), (":scheme", isSecure ? "https" : "http"), (":path", path), (":authority", authority),
      ("te", "trailers"), ("content-type", "application/grpc"), ("user-agent", "baton"),
    ])
  }

  /// The call's HTTP/2 stream id, or nil until the request has been written.
  var streamID: HTTP2StreamID? { try? stream?.syncOptions?.getOption(HTTP2StreamChannelOptions.streamID) }

  func endRequest() { stream?.pipeline.syncOperations.writeAndFlush(data([], isLast: true), promise: nil) }

  private func data(_ bytes: [UInt8], isLast: Bool) -> NIOAny {
    wrapOutboundOut(.data(.init(data: .byteBuffer(ByteBuffer(bytes: bytes)), endStream: isLast)))
  }

  func handlerAdded(context: ChannelHandlerContext) { stream = context.channel }

  func handlerRemoved(context: ChannelHandlerContext) { stream = nil }

  func channelActive(context: ChannelHandlerContext) {
    context.write(wrapOutboundOut(.headers(.init(headers: head))), promise: nil)
    // A write that fails is reported by the connection.
    Connecting.send(data(message, isLast: !isStream), on: context.channel) { [self] result in
      if case .success = result { report(self, .sent) }
    }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .headers(let headers): report(self, .headers(headers.headers, isLast: headers.endStream))
    case .data(let data):
      guard case .byteBuffer(let bytes) = data.data else { return }
      guard answer.count + bytes.readableBytes <= limit else { return report(self, .tooLong) }
      answer += bytes.readableBytesView
      report(self, .data(isLast: data.endStream))
    case .rstStream(let code): report(self, .reset(code))
    case .priority, .settings, .pushPromise, .ping, .goAway, .windowUpdate, .alternativeService, .origin: break
    }
  }
}
