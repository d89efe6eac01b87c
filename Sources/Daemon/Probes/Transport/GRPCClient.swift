// The HTTP/2 connection under the gRPC probe and the etcd client (RFC 9113;
// github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md).
//
// NIO's multiplexer numbers the streams and does the flow control. This handler stands in front of it, so that the
// owner hears why a connection ended before its streams close.

import Glibc
import Health
import NIOCore
import NIOHTTP2
import NIOTLS
import Protocols

/// Carries gRPC calls. Its owner interprets each event, and closes it. Confined to one event loop.
final class GRPCClient: ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame
  typealias InboundOut = HTTP2Frame

  enum Event {
    case connectFailed(any Error)
    case connected
    /// The connection is ready for calls: it is established, and any TLS handshake has finished.
    case ready
    /// The TLS handshake did not select HTTP/2.
    case noHTTP2
    case goAway(last: HTTP2StreamID, HTTP2ErrorCode)
    case error(any Error)
    case closed
  }

  /// The most bytes of header fields in one answer.
  private static let maximumHeaders: Int = 16 * 1024
  /// Client stream ids are odd and have 31 bits (RFC 9113, section 5.1.1), and the multiplexer traps when they run out.
  private static let maximumCalls: Int = 1 << 29

  private let target: Target
  private let settings: TLSSettings?
  private let limiter: SocketLimiter?
  private var configuration: NIOHTTP2Handler.ConnectionConfiguration = .init()
  private(set) var tls: TLSLayer?
  private var channel: (any Channel)?
  private var multiplexer: HTTP2StreamMultiplexer?
  /// The event callback. It keeps the owner alive until the connection is closed.
  private var report: ((Event) -> Void)?
  private(set) var isReady: Bool = false
  private var isClosed: Bool = false
  private var calls: Int = 0
  /// Calls that were started before the connection was ready.
  private var waiting: [GRPCCall] = []

  init(to target: Target, _ settings: TLSSettings?, limiter: SocketLimiter? = nil, bufferedControlFrames: Int? = nil) {
    (self.target, self.settings, self.limiter) = (target, settings, limiter)
    configuration.initialSettings = [
      HTTP2Setting(parameter: .enablePush, value: 0),
      HTTP2Setting(parameter: .maxHeaderListSize, value: Self.maximumHeaders),
    ]
    // The rate limit is raised because servers send PING frames to measure the path, perhaps one for each response.
    configuration.controlFrameRateLimit.maximumCount = 10_000
    if let bufferedControlFrames { configuration.maximumBufferedControlFrames = bufferedControlFrames }
  }

  var takesCalls: Bool { !isClosed && calls < Self.maximumCalls }

  func open(on loop: any EventLoop, timeout: TimeAmount, report: @escaping (Event) -> Void) {
    do {
      tls = try settings.map { try TLSLayer($0, to: target, protocols: ["h2"]) }
    } catch {
      return report(.connectFailed(error))
    }
    Connecting.open(to: target, on: loop, timeout: timeout) { [self] pipeline in
      try configure(pipeline, report: report)
    } failed: { error in
      report(.connectFailed(error))
    }
  }

  /// Adds the TLS and HTTP/2 handlers to the pipeline of a channel that is not connected yet.
  func configure(_ pipeline: ChannelPipeline.SynchronousOperations, report: @escaping (Event) -> Void) throws {
    if !isClosed { self.report = report }
    if let limiter { try pipeline.addHandler(limiter) }
    if let tls { try pipeline.addHandler(tls.handler) }
    try pipeline.addHandlers(NIOHTTP2Handler(mode: .client, connectionConfiguration: configuration), self)
    guard let channel, !isClosed else { return }
    let multiplexer = HTTP2StreamMultiplexer(mode: .client, channel: channel, inboundStreamInitializer: nil)
    self.multiplexer = multiplexer
    try pipeline.addHandler(multiplexer)
  }

  /// Opens a stream for the call once the connection is ready. If the connection ends, only its owner is notified.
  func start(_ call: GRPCCall) {
    guard !isClosed else { return }
    guard let channel, let multiplexer, isReady else { return waiting.append(call) }
    calls += 1
    let bound = NIOLoopBound<GRPCCall>(call, eventLoop: channel.eventLoop)
    multiplexer.createStreamChannel(promise: nil) { stream in
      stream.eventLoop.makeCompletedFuture {
        // This closure runs later. If the connection has ended by then, nothing would ever close the new stream.
        guard stream.parent?.isActive == true else { throw ChannelError.ioOnClosedChannel }
        try stream.pipeline.syncOperations.addHandler(bound.value)
      }
    }
  }

  /// - Parameter abruptly: Whether to close the socket without TLS close_notify, which needs a `SocketLimiter`.
  func close(abruptly: Bool = false) {
    (isClosed, report, waiting) = (true, nil, [])
    if abruptly, let limiter { limiter.closeSocket() } else { channel?.close(promise: nil) }
  }

  /// Translates a TLS or connection error into a probe outcome.
  func outcome(of error: any Error, at stage: ProbeOutcome.Stage) -> ProbeOutcome {
    if let error = error as? TLSUnusable { return error.outcome }
    return tls?.outcome(of: error) ?? Connecting.outcome(of: error, on: target, at: stage)
  }

  // MARK: The channel

  func handlerAdded(context: ChannelHandlerContext) {
    channel = context.channel
    if isClosed { close(abruptly: true) }
  }

  func handlerRemoved(context: ChannelHandlerContext) { (channel, multiplexer, report) = (nil, nil, nil) }

  func channelActive(context: ChannelHandlerContext) {
    context.fireChannelActive()
    if Connecting.isConnectedToItself(context.channel) {
      report?(.connectFailed(IOError(errnoCode: ECONNREFUSED, reason: "connect")))
      return
    }
    report?(.connected)
    if tls == nil { becomeReady() }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case .handshakeCompleted(let name)? = event as? TLSUserEvent, !isReady {
      if name == "h2" { becomeReady() } else { report?(.noHTTP2) }
    }
    context.fireUserInboundEventTriggered(event)
  }

  private func becomeReady() {
    isReady = true
    while !waiting.isEmpty { start(waiting.removeFirst()) }
    report?(.ready)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let frame: HTTP2Frame = unwrapInboundIn(data)
    if case .goAway(let last, let code, _) = frame.payload { report?(.goAway(last: last, code)) }
    guard frame.streamID.isClientInitiated, !isClosed else { return }
    context.fireChannelRead(data)
    // The multiplexer holds frames back until a read is complete, so a GOAWAY or an error could overtake an answer.
    context.fireChannelReadComplete()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { report?(.error(error)) }

  func channelInactive(context: ChannelHandlerContext) {
    report?(.closed)
    context.fireChannelInactive()
  }
}
