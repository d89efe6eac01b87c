// A real connection on a channel without a network, and an owner for it.

import Health
import NIOCore
import NIOEmbedded
import Probes

extension EmbeddedChannel {
  /// A channel that has just connected.
  ///
  /// - Parameter configure: Fills its pipeline before.
  static func connected(
    _ configure: (ChannelPipeline.SynchronousOperations) throws -> Void
  ) throws(BrokenPromise) -> EmbeddedChannel {
    let channel = EmbeddedChannel()
    do {
      try configure(channel.pipeline.syncOperations)
      try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 80)).wait()
      // HTTP/2 streams are opened by a task of the event loop.
      channel.embeddedEventLoop.run()
    } catch {
      throw BrokenPromise("the connection was not set up: \(error)")
    }
    return channel
  }

  /// Lets bytes arrive, so many at a time, for as long as the channel is open.
  func receive(_ bytes: ArraySlice<UInt8>, portion: Int) {
    for part in bytes.portions(of: portion) where isActive {
      // What reaches the end of the pipeline is dropped there in the daemon as well.
      _ = try? writeInbound(ByteBuffer(bytes: part))
    }
  }

  /// The other side closes.
  func end() { _ = try? finish(acceptAlreadyClosed: true) }
}

/// Writes down what the owner of a probe's connection hears.
final class ProbeListener: ProbeConnectionOwner {
  enum Verdict: Equatable {
    case answered(ProbeOutcome?)
    case failed(ProbeOutcome)
  }

  private var verdicts: [Verdict] = []
  private var isOver = false
  private var wordsAfterEnd = 0

  /// The verdicts on an answer. Promises that there is one, and that nothing more is heard of a connection that is over.
  ///
  /// - Parameter configure: That of a connection whose owner this is.
  func hear(
    _ answer: ArraySlice<UInt8>,
    portion: Int,
    _ configure: (ChannelPipeline.SynchronousOperations) throws -> Void
  ) throws(BrokenPromise) -> [Verdict] {
    let channel = try EmbeddedChannel.connected(configure)
    channel.receive(answer, portion: portion)
    let hadStood = verdicts.last == .answered(nil) || !isOver
    channel.end()
    try promise(!verdicts.isEmpty, "the connection ended without a verdict")
    try promise(hadStood || isOver, "the connection ended and its owner does not know")
    try promise(wordsAfterEnd == 0, "the owner of a connection that was over heard of it again")
    return verdicts
  }

  func connection(_ connection: any ProbeConnection, answeredWith fault: ProbeOutcome?, isStanding: Bool) {
    note(.answered(fault), isLast: !isStanding)
  }

  func connection(_ connection: any ProbeConnection, failedWith outcome: ProbeOutcome) {
    note(.failed(outcome), isLast: true)
  }

  private func note(_ verdict: Verdict, isLast: Bool) {
    if isOver { wordsAfterEnd += 1 }
    verdicts.append(verdict)
    isOver = isOver || isLast
  }
}
