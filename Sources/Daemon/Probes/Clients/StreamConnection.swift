// One stream connection of a TCP, Redis, PostgreSQL or MySQL probe.
//
// The dialogue supplies the protocol; this file handles connecting, progress, read limits and closing. A connection is
// half-closed first, and remaining input (a banner, perhaps) is discarded until the service closes too. A plain close
// with unread bytes would send a reset, which the service would log at every interval.

import Health
import NIOCore
import NIOPosix
import NIOTLS
import Protocols

/// What a connection does after its first answer.
enum KeepAlivePolicy {
  /// The connection is closed.
  case none
  /// The connection stays open, only to detect a close, until the next attempt has connected.
  case watched
  /// The connection stays open, and can be asked again.
  case askedAgain
}

/// The target, protocol dialogue and connection settings of a stream probe.
struct Conversation {
  let target: Target
  let keepAlive: KeepAlivePolicy
  /// The TLS settings, applied when the dialogue requests TLS or, with `beginsWithTLS`, right after connecting.
  var tls: TLSSettings?
  /// Whether TLS starts right after connecting, without a cleartext negotiation.
  var beginsWithTLS = false
  /// Whether each new connection looks up which process listens on the target.
  var identifiesListener: Bool = false
  /// Creates the dialogue for a new connection. Returns nil if the probe only connects.
  let begin: () throws(DialogueUnavailable) -> (any Dialogue)?
}

/// The dialogue could not be created, for example because the password file is unreadable.
struct DialogueUnavailable: Error {
  let outcome: ProbeOutcome
}

/// A connection to a stream service. Confined to one event loop.
final class StreamConnection: ChannelInboundHandler, ProbeConnection {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  /// The most bytes that one answer may have.
  static let maximumAnswer = 64 * 1024

  private enum State {
    case connecting
    /// The request was sent, and no part of the response has arrived.
    case waiting
    /// Part of the response has arrived.
    case reading
    /// The TLS handshake is in progress.
    case agreeing
    case idle
    case over
  }

  private let conversation: Conversation
  private let limiter = SocketLimiter(limit: maximumAnswer)
  private weak var owner: (any ProbeConnectionOwner)?
  var onStep: ((String) -> Void)?
  private var dialogue: (any Dialogue)?
  private var tls: TLSLayer?
  private var channel: (any Channel)?
  private var state = State.connecting
  private var lastError: (any Error)?
  private(set) var answers = 0
  private(set) var lastAnswerWasGood = false
  private(set) var listener: UInt64?

  init(_ conversation: Conversation, owner: any ProbeConnectionOwner) {
    self.conversation = conversation
    self.owner = owner
  }

  var warning: String? { tls?.warning ?? dialogue?.warning }

  var evidence: RoleEvidence? { dialogue?.evidence }

  var takesFurtherQuestions: Bool { conversation.keepAlive == .askedAgain }

  var faultSoFar: ProbeOutcome? {
    if case .reading = state { dialogue?.faultSoFar } else { nil }
  }

  var stage: ProbeOutcome.Stage {
    switch state {
    case .connecting: .connecting
    case .agreeing: .handshake
    case .reading: .middle
    case .waiting, .idle, .over: .answer
    }
  }

  func open(on loop: any EventLoop, timeout: TimeAmount) {
    do {
      dialogue = try conversation.begin()
    } catch {
      return end(with: error.outcome)
    }
    do throws(TLSUnusable) {
      // TLS is set up before connecting, because a server may count an aborted login against this host.
      if let settings = conversation.tls { tls = try TLSLayer(settings, to: conversation.target, protocols: []) }
    } catch {
      return end(with: error.outcome)
    }
    Connecting.open(to: conversation.target, on: loop, timeout: timeout) { [self] pipeline in
      try pipeline.addHandlers(limiter, self)
    } failed: { [self] error in
      end(with: outcome(of: error))
    }
  }

  func ask() {
    guard channel != nil else { return }
    limiter.reset()
    guard let question = dialogue?.question() else { return answered(with: nil, isStanding: true) }
    state = .waiting
    send(question)
  }

  private func send(_ bytes: [UInt8]) {
    guard let channel, !bytes.isEmpty else { return }
    Connecting.send(NIOAny(ByteBuffer(bytes: bytes)), on: channel) { [self] result in
      switch result {
      case .success: onStep?("request sent")
      // A failed write is the first sign of a connection that broke unnoticed.
      case .failure(let error): lastError = lastError ?? error
      }
    }
  }

  func sign(hasEnded: Bool) -> Fullness.Sign? { limiter.sign(hasEnded: hasEnded) }

  func close() {
    guard case .idle = state else {
      state = .over
      return limiter.closeSocket()
    }
    state = .over
    guard let channel else { return }
    limiter.reset()
    if let closingBytes = dialogue?.closingBytes, !closingBytes.isEmpty {
      channel.pipeline.syncOperations.writeAndFlush(NIOAny(ByteBuffer(bytes: closingBytes)), promise: nil)
    }
    channel.close(mode: .output, promise: nil)
    let deadline = channel.eventLoop.scheduleTask(in: Connecting.lingerTime) { channel.close(promise: nil) }
    channel.closeFuture.whenComplete { _ in deadline.cancel() }
  }

  func handlerAdded(context: ChannelHandlerContext) {
    channel = context.channel
    if case .over = state { limiter.closeSocket() }
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    channel = nil
  }

  // The request starts here because the connect future succeeds too early, before the channel can report a close.
  func channelActive(context: ChannelHandlerContext) {
    if Connecting.isConnectedToItself(context.channel) { return end(with: .refused) }
    onStep?("connected")
    if conversation.identifiesListener {
      listener = ListenerIdentity.of(conversation.target, connectedBy: context.channel)
    }
    if conversation.beginsWithTLS { startTLS(after: [], in: context.pipeline.syncOperations) } else { ask() }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch state {
    case .waiting, .reading:
      if case .waiting = state { onStep?("answer began") }
      state = .reading
      switch dialogue?.hear(unwrapInboundIn(data).readableBytesView) {
      case nil, .incomplete: break
      case .reply(let bytes): send(bytes)
      case .startTLS(let bytes): startTLS(after: bytes, in: context.pipeline.syncOperations)
      case .complete(let fault, let said):
        onStep?("answer complete: \(said)")
        let isIntact = if case .malformed? = fault { false } else { true }
        answered(with: fault ?? tls?.fault, isStanding: isIntact)
      }
    case .idle:
      // Unsolicited data ends a reusable connection, because it would be mistaken for the next response.
      if takesFurtherQuestions { end(with: .closed) }
    case .connecting, .agreeing, .over:
      break
    }
  }

  private func startTLS(after bytes: [UInt8], in pipeline: ChannelPipeline.SynchronousOperations) {
    guard let tls else { return }
    state = .agreeing
    send(bytes)
    do {
      try pipeline.addHandler(tls.handler, position: .after(limiter))
    } catch {
      end(with: outcome(of: error))
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard case .handshakeCompleted? = event as? TLSUserEvent, case .agreeing = state, let tls else { return }
    onStep?(tls.agreement)
    ask()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    switch state {
    case .waiting, .reading:
      guard error is AnswerTooLong else {
        lastError = lastError ?? error
        return limiter.closeSocket()
      }
      answered(with: faultSoFar ?? .malformed("longer than \(Self.maximumAnswer / 1024) KiB"), isStanding: false)
    case .agreeing:
      end(with: error is AnswerTooLong ? .tls("the handshake is too long") : outcome(of: error))
    case .connecting, .idle:
      lastError = lastError ?? error
      end(with: error is IOError ? outcome(of: error) : .closed)
    case .over:
      limiter.closeSocket()
    }
  }

  func channelInactive(context: ChannelHandlerContext) {
    if lastError == nil, case .reading = state, case .complete(let fault, _)? = dialogue?.hearEnd() {
      answered(with: fault, isStanding: false)
    } else {
      end(with: lastError.map(outcome) ?? .closed)
    }
  }

  private func outcome(of error: any Error) -> ProbeOutcome {
    tls?.outcome(of: error) ?? Connecting.outcome(of: error, on: conversation.target, at: stage)
  }

  /// Reports a response to the owner, and keeps or closes the connection as the keep-alive policy says.
  ///
  /// - Parameter isStanding: Whether the connection is still usable.
  private func answered(with fault: ProbeOutcome?, isStanding: Bool) {
    answers += 1
    lastAnswerWasGood = fault == nil
    let isKept =
      switch conversation.keepAlive {
      case .none: false
      case .watched: isStanding && fault == nil
      case .askedAgain: isStanding && tls?.fault == nil && dialogue?.canGoOn ?? true
      }
    // Only a usable connection becomes idle, so that `close` aborts a broken one instead of waiting for the server.
    if isStanding { state = .idle }
    if !isKept { close() }
    owner?.connection(self, answeredWith: fault, isStanding: isKept)
  }

  private func end(with outcome: ProbeOutcome) {
    if case .over = state { return }
    state = .over
    limiter.closeSocket()
    owner?.connection(self, failedWith: outcome)
  }
}
