// One connection of the gRPC probe. It carries one call at a time, and is monitored for closing while idle.
//
// A server sends GOAWAY before an orderly close, which distinguishes a stopped service from a crashed one.

import Base
import Health
import NIOCore
import NIOHPACK
import NIOHTTP2

/// Calls the gRPC health service on one connection and reports the outcomes. Confined to one event loop.
package final class GRPCConnection: ProbeConnection {
  /// The limit on the bytes received for one response, including headers, certificates and any other frames.
  private static let maximumAnswer: Int = 256 * 1024

  private enum State {
    case connecting
    /// The socket is connected, and the TLS handshake is in progress.
    case agreeing
    /// The request was sent, and no part of the response has arrived.
    case waiting(GRPCCall)
    case reading(GRPCCall, fault: ProbeOutcome?)
    case idle
    case over
  }

  private let probe: GRPCProbe
  private let deadline: TimeAmount
  private let limiter = SocketLimiter(limit: maximumAnswer)
  private let client: GRPCClient
  private weak var owner: (any ProbeConnectionOwner)?
  package var onStep: ((String) -> Void)?
  private var state: State = .connecting
  private var lastError: (any Error)?
  /// Whether the server has said that it will take no further calls.
  private var isGoingAway: Bool = false
  package private(set) var answers: Int = 0
  package private(set) var lastAnswerWasGood: Bool = false

  /// - Parameter deadline: The timeout that is sent to the server as `grpc-timeout`.
  package init(_ probe: GRPCProbe, deadline: TimeAmount, owner: any ProbeConnectionOwner) {
    (self.probe, self.deadline, self.owner) = (probe, deadline, owner)
    client = GRPCClient(to: probe.target, probe.tls, limiter: limiter, bufferedControlFrames: 100)
  }

  package var faultSoFar: ProbeOutcome? {
    if case .reading(_, let fault) = state { fault } else { nil }
  }

  package var warning: String? { client.tls?.warning }

  package var saidGoodbye: Bool? { isGoingAway }

  package var stage: ProbeOutcome.Stage {
    switch state {
    case .connecting: .connecting
    case .agreeing: .handshake
    case .reading: .middle
    case .waiting, .idle, .over: .answer
    }
  }

  private var call: GRPCCall? {
    switch state {
    case .waiting(let call), .reading(let call, _): call
    case .connecting, .agreeing, .idle, .over: nil
    }
  }

  package func open(on loop: any EventLoop, timeout: TimeAmount) {
    client.open(on: loop, timeout: timeout, report: handle)
  }

  /// Adds the handlers to the pipeline of a channel that is not connected yet.
  package func configure(_ pipeline: ChannelPipeline.SynchronousOperations) throws {
    try client.configure(pipeline, report: handle)
  }

  package func ask() {
    limiter.reset()
    var head: HPACKHeaders = GRPCCall.head(GRPCHealth.path, at: probe.authority, overTLS: probe.tls != nil)
    head.add(name: "grpc-timeout", value: "\(min(max(deadline.nanoseconds / 1_000_000, 1), 99_999_999))m")
    let request: [UInt8] = GRPCHealth.request(service: probe.service)
    let call = GRPCCall(head, request, limit: GRPCHealth.maximumMessage) { [weak self] in
      self?.handle($1, of: $0)
    }
    state = .waiting(call)
    client.start(call)
  }

  package func sign(hasEnded: Bool) -> Fullness.Sign? { limiter.sign(hasEnded: hasEnded) }

  package func close() {
    let isIdle: Bool = if case .idle = state { true } else { false }
    state = .over
    client.close(abruptly: !isIdle)
  }

  private func handle(_ event: GRPCClient.Event) {
    switch event {
    case .connectFailed(let error): end(with: client.outcome(of: error, at: stage))
    case .connected:
      onStep?("connected")
      if probe.tls != nil { state = .agreeing }
    case .ready:
      if let tls = client.tls { onStep?(tls.agreement) }
      ask()
    case .noHTTP2: end(with: .unexpected("the server offers no HTTP/2"))
    case .goAway(let last, let code):
      isGoingAway = true
      guard let call else { return end(with: .closed) }
      // The server will still answer a call whose stream id is covered by its GOAWAY.
      if let id = call.streamID, id <= last { return }
      if code == .noError { end(with: .closed) } else { refuse(.unexpected("the server sent GOAWAY: \(code)")) }
    case .error(let error): handle(error: error)
    case .closed:
      if let faultSoFar { return refuse(faultSoFar) }
      end(with: lastError.map { client.outcome(of: $0, at: stage) } ?? .closed)
    }
  }

  private func handle(error: any Error) {
    lastError = lastError ?? error
    switch state {
    case .waiting, .reading:
      if error is AnswerTooLong {
        refuse(faultSoFar ?? .malformed("longer than \(Self.maximumAnswer / 1024) KiB"))
      } else if error is any NIOHTTP2Error {
        refuse(faultSoFar ?? .malformed("not HTTP/2"))
      } else {
        limiter.closeSocket()
      }
    case .agreeing:
      end(with: error is AnswerTooLong ? .tls("the handshake is too long") : client.outcome(of: error, at: stage))
    case .connecting, .idle: end(with: error is IOError ? client.outcome(of: error, at: stage) : .closed)
    case .over: break
    }
  }

  private func handle(_ event: GRPCCall.Event, of call: GRPCCall) {
    guard call === self.call else { return }
    switch event {
    case .sent: onStep?("request sent")
    case .headers(let headers, let isLast):
      if case .waiting = state {
        onStep?("answer began: status \(headers.first(name: ":status") ?? "missing")")
        state = .reading(call, fault: fault(inHead: headers))
      }
      if isLast { finish(faultSoFar ?? fault(in: call.answer, trailers: headers)) }
    case .data(let isLast): if isLast { finish(faultSoFar ?? .malformed("no gRPC status")) }
    case .tooLong: refuse(.malformed("longer than \(GRPCHealth.maximumMessage / 1024) KiB"))
    case .reset(let code): refuse(.unexpected("the server reset the stream: \(code)"))
    }
  }

  /// Returns the failure if the response headers have a wrong HTTP status or content type, or nil.
  private func fault(inHead headers: HPACKHeaders) -> ProbeOutcome? {
    guard let status = headers.first(name: ":status").flatMap({ Int($0) }) else { return .malformed("invalid status") }
    guard status == 200 else { return .wrongStatus(status) }
    let type = headers.first(name: "content-type") ?? ""
    return type.hasPrefix("application/grpc") ? nil : .unexpected("the server does not speak gRPC")
  }

  private func fault(in message: [UInt8], trailers: HPACKHeaders) -> ProbeOutcome? {
    guard let status = trailers.first(name: "grpc-status").flatMap({ Int($0) }) else {
      return .malformed("no gRPC status")
    }
    guard status == 0 else { return GRPCHealth.fault(ofStatus: status, service: probe.service) }
    return GRPCHealth.fault(in: message)
  }

  private func finish(_ faultOfAnswer: ProbeOutcome?) {
    onStep?("answer complete")
    answers += 1
    let fault: ProbeOutcome? = faultOfAnswer ?? client.tls?.fault
    lastAnswerWasGood = fault == nil
    state = .idle
    let isStanding: Bool = !isGoingAway && client.tls?.fault == nil && client.takesCalls
    if !isStanding { close() }
    owner?.connection(self, answeredWith: fault, isStanding: isStanding)
  }

  /// Fails the attempt and closes the connection without reading the rest of the response.
  private func refuse(_ fault: ProbeOutcome) {
    answers += 1
    lastAnswerWasGood = false
    close()
    owner?.connection(self, answeredWith: fault, isStanding: false)
  }

  private func end(with outcome: ProbeOutcome) {
    if case .over = state { return }
    close()
    owner?.connection(self, failedWith: outcome)
  }
}
