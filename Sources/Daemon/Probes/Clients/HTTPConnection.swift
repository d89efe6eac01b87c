// One connection of the HTTP probe. It checks each response as it streams in, and is monitored for closing while idle.
//
// NIO parses the response, and this handler adds protection against a hostile server. Only Patroni's body is stored,
// the headers and the whole response are limited in size, and the first failure found (such as a wrong status) is
// reported even if the rest never arrives. The size limit counts bytes from the socket, so it covers the TLS handshake.

import Health
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOTLS

/// A connection to an HTTP/1.1 server, with or without TLS. Confined to one event loop.
package final class HTTPConnection: ChannelInboundHandler, ProbeConnection {
  package typealias InboundIn = HTTPClientResponsePart
  package typealias OutboundOut = HTTPClientRequestPart

  /// The most bytes of header fields in one answer; many servers stop at 8 or 16 KiB too.
  package static let maximumHeaders = 32 * 1024
  package static let maximumHeaderFields = 128

  private enum State {
    case connecting
    /// The socket is connected, and the TLS handshake is in progress.
    case agreeing
    /// The request was sent, and the response headers have not arrived.
    case waiting
    /// The response headers have arrived, and the body is being read.
    case reading(Reading)
    case idle
    case over
  }

  private struct Reading {
    let fault: ProbeOutcome?
    let keepsAlive: Bool
    var body: BodyCheck
    var bodyLength = 0
    /// The body received so far. It is stored only for a probe that checks Patroni's role.
    var kept: [UInt8] = []
  }

  private let probe: HTTPProbe
  private let head: HTTPRequestHead
  /// The limit on the bytes received for one response, including headers, chunk framing and certificates.
  private let maximumAnswer: Int
  private let limiter: SocketLimiter
  private let lineEnds = LineEndRepair()
  private var tls: TLSLayer?
  private weak var owner: (any ProbeConnectionOwner)?
  package var onStep: ((String) -> Void)?
  private var channel: (any Channel)?
  private var state = State.connecting
  private var lastError: (any Error)?
  package private(set) var answers = 0
  package private(set) var lastAnswerWasGood = false
  package private(set) var evidence: RoleEvidence?

  package init(_ probe: HTTPProbe, owner: any ProbeConnectionOwner) {
    self.probe = probe
    self.owner = owner
    maximumAnswer = probe.maximumBody + probe.maximumBody / 4 + 4 * Self.maximumHeaders
    limiter = SocketLimiter(limit: maximumAnswer)
    var headers = HTTPHeaders([
      ("host", probe.host), ("user-agent", "baton"), ("accept", "*/*"), ("accept-encoding", "identity"),
    ])
    let method = HTTPMethod(rawValue: probe.method)
    if ![.GET, .HEAD, .OPTIONS, .TRACE, .DELETE].contains(method) { headers.add(name: "content-length", value: "0") }
    head = HTTPRequestHead(version: .http1_1, method: method, uri: probe.path, headers: headers)
  }

  package var faultSoFar: ProbeOutcome? {
    if case .reading(let reading) = state { reading.fault } else { nil }
  }

  package var warning: String? { tls?.warning }

  /// Whether the server closed with TLS close_notify, whose absence the library reports as an error. Nil without TLS.
  package var saidGoodbye: Bool? { tls.map { _ in lastError == nil } }

  package var stage: ProbeOutcome.Stage {
    switch state {
    case .connecting: .connecting
    case .agreeing: .handshake
    case .reading: .middle
    case .waiting, .idle, .over: .answer
    }
  }

  package func open(on loop: any EventLoop, timeout: TimeAmount) {
    do {
      tls = try probe.tls.map { try TLSLayer($0, to: probe.listener, protocols: ["http/1.1"]) }
    } catch {
      return end(with: outcome(of: error))
    }
    Connecting.open(to: probe.listener, on: loop, timeout: timeout) { [self] pipeline in
      try configure(pipeline)
    } failed: { [self] error in
      end(with: outcome(of: error))
    }
  }

  package func ask() {
    guard let channel else { return }
    (state, evidence) = (.waiting, nil)
    limiter.reset()
    lineEnds.reset()
    channel.pipeline.syncOperations.write(NIOAny(HTTPClientRequestPart.head(head)), promise: nil)
    Connecting.send(NIOAny(HTTPClientRequestPart.end(nil)), on: channel) { [self] result in
      switch result {
      case .success: onStep?("request sent")
      // A failed write is the first sign of a connection that broke unnoticed.
      case .failure(let error): lastError = lastError ?? error
      }
    }
  }

  package func sign(hasEnded: Bool) -> Fullness.Sign? { limiter.sign(hasEnded: hasEnded) }

  package func close() {
    let isIdle = if case .idle = state { true } else { false }
    state = .over
    // A graceful close during a request would wait for the server.
    if isIdle { channel?.close(promise: nil) } else { limiter.closeSocket() }
  }

  /// Adds this handler, and those for TLS and HTTP parsing, to the pipeline of a channel that is not connected yet.
  package func configure(_ pipeline: ChannelPipeline.SynchronousOperations) throws {
    var limits = NIOHTTPDecoderLimitConfiguration()
    limits.maxHeaderFieldSize = Self.maximumHeaders
    limits.maxHeaderListSize = Self.maximumHeaders
    limits.maxHeaderFieldCount = Self.maximumHeaderFields
    try pipeline.addHandler(limiter)
    if let tls { try pipeline.addHandler(tls.handler) }
    try pipeline.addHandlers(
      lineEnds,
      HTTPRequestEncoder(),
      ByteToMessageHandler(
        HTTPResponseDecoder(
          leftOverBytesStrategy: .dropBytes,
          informationalResponseStrategy: .drop,
          limitConfiguration: limits
        )
      ),
      self
    )
  }

  package func handlerAdded(context: ChannelHandlerContext) {
    channel = context.channel
    if case .over = state { limiter.closeSocket() }
  }

  package func handlerRemoved(context: ChannelHandlerContext) {
    channel = nil
  }

  // The request starts here because the connect future succeeds too early, before the channel can report a close.
  package func channelActive(context: ChannelHandlerContext) {
    if Connecting.isConnectedToItself(context.channel) {
      return end(with: .refused)
    }
    onStep?("connected")
    if tls == nil { ask() } else { state = .agreeing }
    context.fireChannelActive()
  }

  package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case .handshakeCompleted? = event as? TLSUserEvent, case .agreeing = state {
      onStep?(tls?.agreement ?? "TLS agreed")
      ask()
    }
    context.fireUserInboundEventTriggered(event)
  }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch (unwrapInboundIn(data), state) {
    case (.head(let head), .waiting):
      onStep?("answer began: status \(head.status.code)")
      state = .reading(
        Reading(
          fault: fault(in: head),
          keepsAlive: keepsAlive(head) && head.status.code != 101,
          body: BodyCheck(probe.expectedBody)
        )
      )
    case (.body(let body), .reading(var reading)):
      // Dropping the state's reference to `reading` lets its searches be mutated in place instead of being copied.
      state = .waiting
      reading.bodyLength += body.readableBytes
      if reading.bodyLength <= probe.maximumBody {
        reading.body.feed(body.readableBytesView)
        if probe.role != nil { reading.kept += body.readableBytesView }
      }
      state = .reading(reading)
      if reading.bodyLength > probe.maximumBody {
        refuse(reading.fault ?? .malformed("longer than \(probe.maximumBody / 1024) KiB"))
      }
    case (.end, .reading(let reading)):
      onStep?("answer complete")
      var fault: ProbeOutcome? = reading.fault ?? (reading.body.isKept ? nil : .wrongBody) ?? tls?.fault
      if let role = probe.role {
        (fault, evidence) = PatroniAnswer.judge(reading.kept, at: probe.path, wanted: role, besides: fault)
      }
      answered(with: fault, isStanding: reading.keepsAlive && tls?.fault == nil)
    case (_, .reading), (_, .connecting), (_, .agreeing), (_, .waiting), (_, .idle), (_, .over):
      break
    }
  }

  /// Returns whether the connection can be reused. HEAD needs its own check, because the parser assumes that a response
  /// without a length ends with a close, even though a response to HEAD has no body.
  private func keepsAlive(_ answer: HTTPResponseHead) -> Bool {
    guard head.method == .HEAD, answer.version == .http1_1 else { return answer.isKeepAlive }
    return !answer.headers[canonicalForm: "connection"].contains { $0.lowercased() == "close" }
  }

  /// Returns the failure if the response's status or headers are not as expected, or nil.
  private func fault(in head: HTTPResponseHead) -> ProbeOutcome? {
    let status = Int(head.status.code)
    guard probe.expectedStatus.contains(where: { $0.contains(status) }) else { return .wrongStatus(status) }
    for rule in probe.expectedHeaders {
      let values = head.headers[rule.name]
      if let fault = rule.fault(in: values.isEmpty ? nil : values.joined(separator: ", ")) { return .unexpected(fault) }
    }
    return nil
  }

  package func errorCaught(context: ChannelHandlerContext, error: any Error) {
    switch error {
    case HTTPParserError.invalidEOFState:
      // The connection ended in the middle of a response. That is not a syntax error, and `channelInactive` reports it.
      lastError = lastError ?? ChannelError.eof
    case is HTTPParserError, is NIOHTTPDecoderError, is AnswerTooLong:
      switch state {
      case .waiting, .reading: refuse(faultSoFar ?? .malformed(words(for: error)))
      case .agreeing: end(with: .tls("the handshake is too long"))
      case .connecting, .idle: end(with: .closed)
      case .over: break
      }
    default:
      lastError = lastError ?? error
      // A TLS handshake error is reported at once, while the TLS handler can still explain its cause.
      if case .agreeing = state { end(with: outcome(of: error)) } else { limiter.closeSocket() }
    }
  }

  package func channelInactive(context: ChannelHandlerContext) {
    if let fault = faultSoFar {
      answered(with: fault, isStanding: false)
    } else {
      end(with: lastError.map(outcome) ?? .closed)
    }
  }

  private func outcome(of error: any Error) -> ProbeOutcome {
    if let error = error as? TLSUnusable { return error.outcome }
    return tls?.outcome(of: error) ?? Connecting.outcome(of: error, on: probe.listener, at: stage)
  }

  /// Fails the attempt and closes the connection without reading the rest of the response.
  private func refuse(_ fault: ProbeOutcome) {
    answers += 1
    lastAnswerWasGood = false
    close()
    owner?.connection(self, answeredWith: fault, isStanding: false)
  }

  private func answered(with fault: ProbeOutcome?, isStanding: Bool) {
    answers += 1
    lastAnswerWasGood = fault == nil
    state = .idle
    if !isStanding { close() }
    owner?.connection(self, answeredWith: fault, isStanding: isStanding)
  }

  private func end(with outcome: ProbeOutcome) {
    if case .over = state { return }
    close()
    owner?.connection(self, failedWith: outcome)
  }

  private func words(for error: any Error) -> String {
    switch error {
    // The body has a lower limit of its own, so the excess must be tiny chunks, interim responses or an endless line.
    case is AnswerTooLong: "more than \(maximumAnswer / 1024) KiB, mostly outside the body"
    case is NIOHTTPDecoderError: "more than one answer"
    case HTTPParserError.headerOverflow:
      "more than \(Self.maximumHeaders / 1024) KiB or \(Self.maximumHeaderFields) header fields"
    case HTTPParserError.invalidConstant: "not HTTP"
    case HTTPParserError.invalidVersion: "not HTTP/1"
    case HTTPParserError.invalidStatus: "invalid status"
    case HTTPParserError.invalidHeaderToken: "invalid header field"
    case HTTPParserError.invalidContentLength, HTTPParserError.unexpectedContentLength: "invalid Content-Length"
    case HTTPParserError.invalidChunkSize: "invalid chunk size"
    default: "\(error)"
    }
  }
}
