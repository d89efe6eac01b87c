// Messages between agent and prober. Both are of one release, so there is no version. Per-attempt messages and the
// notice that a service is gone take a few bytes; the rest is JSON.

import Base
import Etcd
import FoundationEssentials
import Health
import NIOCore

/// A message between agent and prober. The `UInt32` values identify a probe's client.
package enum ProberMessage: Codable, Hashable {
  // Messages from the agent to the prober.
  /// Create a client for a probe under this id.
  case open(UInt32, ProbeSpecification.Kind, timeout: Duration, renewal: Duration? = nil)
  /// Make an attempt, and report its steps if `isWatched`.
  case ask(UInt32, isWatched: Bool)
  /// Release the resources that the client holds between attempts, such as an idle connection.
  case yield(UInt32)
  /// Close the persistent connection, and hold none for a while.
  case makeRoom(UInt32)
  case close(UInt32)
  /// Connect to this etcd arbiter on behalf of the given node.
  case arbitrate(Claimant.Identity, EtcdSettings)
  case dismissArbiter
  case claim([LockRequest])
  // Messages from the prober to the agent.
  case result(UInt32, ProbeResult)
  case step(UInt32, String)
  case sign(UInt32, Fullness.Sign)
  case arbiterNews([ArbiterNews])
  case arbiterState(ArbiterState)
  /// The prober sends this message back.
  case ping

  private enum Kind: UInt8 {
    case json, ask, watchedAsk, passed, gone, closedUnread, ping
  }

  /// The results that indicate a crashed service, encoded by index because they are urgent. Swift's runtime would spend
  /// milliseconds on type lookups when first encoding one as JSON, and again when decoding it.
  private static let gone = [
    ProbeOutcome.refused, .gone(saidGoodbye: false), .gone(saidGoodbye: true), .reset, .closed,
  ]
  .flatMap { [ProbeResult(outcome: $0), ProbeResult(outcome: $0, isDecisive: true)] }

  /// Decodes one message, and throws if it is malformed.
  package init(_ bytes: inout ByteBuffer) throws {
    let kind = bytes.readInteger(as: UInt8.self).flatMap(Kind.init)
    if kind == .json {
      self = try JSONDecoder().decode(ProberMessage.self, from: Data(bytes.readableBytesView))
      if case .result(_, let result) = self, !Self.isPossible(result) { throw ProberFault.malformed }
      return
    }
    guard let kind, let number = bytes.readInteger(as: UInt32.self) else { throw ProberFault.malformed }
    switch kind {
    case .ask, .watchedAsk: self = .ask(number, isWatched: kind == .watchedAsk)
    case .ping: self = .ping
    case .closedUnread: self = .sign(number, .closedUnread)
    case .gone:
      guard let index = bytes.readInteger(as: UInt8.self).map(Int.init), index < Self.gone.count else {
        throw ProberFault.malformed
      }
      self = .result(number, Self.gone[index])
    case .passed, .json:
      guard let span = bytes.readInteger(as: Int64.self) else { throw ProberFault.malformed }
      self = .result(number, ProbeResult(outcome: .passed(.nanoseconds(span))))
    }
  }

  /// Validates a result: the agent calculates with its numbers, and the prober may be compromised.
  private static func isPossible(_ result: ProbeResult) -> Bool {
    let longest: Duration = .nanoseconds(Int64.max)
    if case .passed(let span) = result.outcome, span > longest || span < .zero - longest { return false }
    return (-254...254).contains(result.weight)
  }

  package func write(into bytes: inout ByteBuffer) throws {
    switch self {
    case .ask(let number, let isWatched):
      bytes.writeMultipleIntegers((isWatched ? Kind.watchedAsk : .ask).rawValue, number)
    case .ping: bytes.writeMultipleIntegers(Kind.ping.rawValue, UInt32(0))
    case .sign(let number, .closedUnread): bytes.writeMultipleIntegers(Kind.closedUnread.rawValue, number)
    case .result(let number, let result):
      if case .passed(let span) = result.outcome, result == ProbeResult(outcome: .passed(span)) {
        bytes.writeMultipleIntegers(Kind.passed.rawValue, number, span.nanoseconds)
      } else if let index = Self.gone.firstIndex(of: result) {
        bytes.writeMultipleIntegers(Kind.gone.rawValue, number, UInt8(index))
      } else {
        fallthrough
      }
    case .open, .yield, .makeRoom, .close, .step, .sign, .arbitrate, .dismissArbiter, .claim, .arbiterNews,
      .arbiterState:
      bytes.writeInteger(Kind.json.rawValue)
      bytes.writeBytes(try JSONEncoder().encode(self))
    }
  }
}

/// A protocol error on the stream between agent and prober.
enum ProberFault: Error {
  case malformed
}

/// Either end of the stream. Batches the messages of one loop turn. Confined to one event loop.
package final class ProberStream: ChannelInboundHandler {
  package typealias InboundIn = ByteBuffer

  /// The size limit of one message in bytes, far above the arbiter's updates for the most groups that can be
  /// configured.
  package static let largestMessage = 16 << 20

  private let loop: any EventLoop
  private let take: (ProberMessage) -> Void
  private let ended: () -> Void
  private var channel: (any Channel)?
  private var incoming = ByteBuffer()
  private var outgoing = ByteBuffer()
  private var isFlushing = false

  /// - Parameter ended: Called once when the stream has closed.
  package init(on loop: any EventLoop, take: @escaping (ProberMessage) -> Void, ended: @escaping () -> Void) {
    self.loop = loop
    self.take = take
    self.ended = ended
  }

  /// Queues a message. It is written at the end of this event loop iteration, or once the stream is connected.
  func send(_ message: ProberMessage) {
    // Encoding fails only for NaN, which no configuration contains.
    _ = try? outgoing.writeLengthPrefixed(as: UInt32.self) { buffer in
      let start = buffer.writerIndex
      try message.write(into: &buffer)
      return buffer.writerIndex - start
    }
    guard !isFlushing else { return }
    isFlushing = true
    loop.assumeIsolated().execute { [self] in flush() }
  }

  private func flush() {
    isFlushing = false
    guard let channel, outgoing.readableBytes > 0 else { return }
    channel.writeAndFlush(outgoing, promise: nil)
    outgoing = ByteBuffer()
  }

  func close() { channel?.close(promise: nil) }

  package func channelActive(context: ChannelHandlerContext) {
    channel = context.channel
    flush()
  }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    var bytes = unwrapInboundIn(data)
    incoming.writeBuffer(&bytes)
    do {
      while var message = incoming.readLengthPrefixedSlice(as: UInt32.self) { take(try ProberMessage(&message)) }
      let announced = incoming.getInteger(at: incoming.readerIndex, as: UInt32.self) ?? 0
      guard announced <= Self.largestMessage else { throw ProberFault.malformed }
    } catch {
      context.close(promise: nil)
    }
    incoming.discardReadBytes()
  }

  package func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  package func channelInactive(context: ChannelHandlerContext) {
    channel = nil
    ended()
  }
}
