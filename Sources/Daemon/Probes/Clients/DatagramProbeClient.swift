// The client of DNS and UDP probes.
//
// Each attempt has a new socket, so that its source port is unpredictable. The socket is connected, so the kernel
// delivers only the service's datagrams and reports ICMP port unreachable at once. A limited number of unrelated
// replies is ignored.

import Base
import Health
import NIOCore
import NIOPosix
import Protocols

protocol DatagramQuestion {
  /// The payload of the request datagram.
  var bytes: [UInt8] { get }
  /// Evaluates a received datagram as the reply to this request.
  func judge(_ datagram: ByteBufferView) -> DatagramJudgement
}

enum DatagramJudgement {
  /// The datagram is a reply to some other request.
  case foreign
  /// The datagram is the reply. `fault` is nil if it is as expected.
  case answer(fault: ProbeOutcome?)
  /// The reply was truncated, so the attempt continues with this request, which allows a longer reply.
  case askAgain(any DatagramQuestion)
  /// The reply is too large for UDP, so the attempt continues over TCP.
  case askOverTCP(Conversation)
}

/// Probes a service over UDP. Confined to one event loop.
final class DatagramProbeClient: ProbeClient {
  private let endpoint: Endpoint
  private let timeout: TimeAmount
  private let loop: any EventLoop
  private let report: (ProbeResult) -> Void
  private let makeQuestion: () -> any DatagramQuestion
  var onStep: ((String) -> Void)?
  private var attempt: DatagramAttempt?

  /// - Parameter makeQuestion: Creates the request for each attempt.
  init(
    _ endpoint: Endpoint,
    timeout: TimeAmount,
    on loop: any EventLoop,
    report: @escaping (ProbeResult) -> Void,
    makeQuestion: @escaping () -> any DatagramQuestion
  ) {
    self.endpoint = endpoint
    self.timeout = timeout
    self.loop = loop
    self.report = report
    self.makeQuestion = makeQuestion
  }

  func ask() {
    guard attempt == nil else { return }
    let attempt = DatagramAttempt(makeQuestion(), to: endpoint, timeout: timeout)
    self.attempt = attempt
    attempt.onStep = onStep
    attempt.onEnd = { [weak self] outcome in
      self?.attempt = nil
      self?.report(ProbeResult(outcome: outcome))
    }
    attempt.start(on: loop)
  }

  func stop() {
    attempt?.onEnd = nil
    attempt?.finish(.closed)
    attempt = nil
  }
}

/// One attempt of a UDP or DNS probe, with its own socket and timeout.
private final class DatagramAttempt: ChannelInboundHandler, ProbeConnectionOwner {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>
  typealias OutboundOut = AddressedEnvelope<ByteBuffer>

  /// The number of unrelated replies at which the attempt fails.
  private static let maximumForeign = 64

  private var question: any DatagramQuestion
  /// The TCP connection used after a truncated UDP reply. It shares the attempt's timeout.
  private var stream: StreamConnection?
  private let endpoint: Endpoint
  private let timeout: TimeAmount
  private let started = NIODeadline.now()
  private var channel: (any Channel)?
  private var deadline: Scheduled<Void>?
  private var foreign = 0
  private var isOver = false
  var onStep: ((String) -> Void)?
  var onEnd: ((ProbeOutcome) -> Void)?

  init(_ question: any DatagramQuestion, to endpoint: Endpoint, timeout: TimeAmount) {
    self.question = question
    self.timeout = timeout
    self.endpoint = endpoint
  }

  func start(on loop: any EventLoop) {
    deadline = loop.assumeIsolated().scheduleTask(in: timeout) { [self] in
      finish(stream.map { Self.overTCP(.timeout($0.stage)) } ?? .timeout(.answer))
    }
    let handler = NIOLoopBound(self, eventLoop: loop)
    let connected: EventLoopFuture<any Channel>
    do {
      let address = try Connecting.socketAddress(.endpoint(endpoint))
      connected = DatagramBootstrap(group: loop)
        .channelOption(
          .recvAllocator,
          value: FixedSizeRecvByteBufferAllocator(capacity: Connecting.receiveBufferSize)
        )
        .channelInitializer { channel in
          channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(handler.value) }
        }
        .connect(to: address)
    } catch {
      return finish(Connecting.outcome(of: error, on: .endpoint(endpoint)))
    }
    connected.assumeIsolated().whenComplete { [self] result in
      switch result {
      case .success(let channel): send(on: channel)
      case .failure(let error): finish(Connecting.outcome(of: error, on: .endpoint(endpoint)))
      }
    }
  }

  func finish(_ outcome: ProbeOutcome) {
    guard !isOver else { return }
    isOver = true
    deadline?.cancel()
    channel?.close(promise: nil)
    stream?.close()
    onEnd?(outcome)
  }

  private func finish(fault: ProbeOutcome?) {
    finish(fault ?? .passed(.nanoseconds((NIODeadline.now() - started).nanoseconds)))
  }

  /// Marks a failure as one of the TCP fallback. A bare "connection refused" would suggest the UDP port, which did
  /// answer.
  private static func overTCP(_ outcome: ProbeOutcome) -> ProbeOutcome {
    outcome.isEvidence ? .unexpected("truncated over UDP, and over TCP: \(outcome)") : outcome
  }

  private func send(on channel: any Channel) {
    if Connecting.isConnectedToItself(channel) { return finish(.refused) }
    guard !isOver, let address = channel.remoteAddress else { return }
    let envelope = AddressedEnvelope(remoteAddress: address, data: ByteBuffer(bytes: question.bytes))
    Connecting.send(NIOAny(envelope), on: channel) { [self] result in
      switch result {
      case .success: onStep?("request sent")
      case .failure(let error): finish(Connecting.outcome(of: error, on: .endpoint(endpoint)))
      }
    }
  }

  func handlerAdded(context: ChannelHandlerContext) {
    channel = context.channel
    if isOver { context.close(promise: nil) }
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    channel = nil
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard !isOver, stream == nil else { return }
    switch question.judge(unwrapInboundIn(data).data.readableBytesView) {
    case .foreign:
      onStep?("ignored an unrelated answer")
      foreign += 1
      if foreign == Self.maximumForeign { finish(.malformed("\(foreign) unrelated answers")) }
    case .answer(let fault):
      onStep?("answer complete")
      finish(fault: fault)
    case .askAgain(let next):
      onStep?("answer truncated")
      question = next
      send(on: context.channel)
    case .askOverTCP(let conversation):
      onStep?("no complete answer over UDP, trying TCP")
      let connection = StreamConnection(conversation, owner: self)
      connection.onStep = onStep
      stream = connection
      let loop: any EventLoop = context.eventLoop
      context.close(promise: nil)
      connection.open(on: loop, timeout: timeout)
    }
  }

  func connection(_ connection: any ProbeConnection, answeredWith fault: ProbeOutcome?, isStanding: Bool) {
    // The TCP connection is already closing gracefully, and a second `close` in `finish` would abort that.
    stream = nil
    finish(fault: fault)
  }

  func connection(_ connection: any ProbeConnection, failedWith outcome: ProbeOutcome) {
    finish(Self.overTCP(outcome))
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    finish(Connecting.outcome(of: error, on: .endpoint(endpoint)))
  }
}

/// The request of a generic UDP probe. The first datagram received counts as the reply.
struct UDPQuestion: DatagramQuestion {
  let exchange: Exchange

  var bytes: [UInt8] { exchange.send }

  func judge(_ datagram: ByteBufferView) -> DatagramJudgement {
    var check = BodyCheck(exchange.expect)
    check.feed(datagram)
    return .answer(fault: check.isKept ? nil : .unexpected(ReceivedText.shown(datagram)))
  }
}
