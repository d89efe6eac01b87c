// The TCP probe connects, and optionally sends text and checks the reply.

import Base
import Protocols

/// The settings of a TCP probe.
package struct TCPProbe: Codable, Hashable, Sendable {
  package var target: Target
  /// The data to send and expect after connecting, or nil if the probe only connects.
  package var exchange: Exchange?
  /// Whether each connection stays open until the next attempt has connected, so that a crash is noticed at once.
  package var isHeld: Bool

  package init(target: Target, exchange: Exchange? = nil, isHeld: Bool = false) {
    self.target = target
    self.exchange = exchange
    self.isHeld = isHeld
  }
}

extension TCPProbe: Probing {
  package static let traits = ProbeTraits(
    name: "tcp",
    tag: [1],
    subject: .tcpService(allowsBareConnections: true),
    hasPublicArguments: true
  )

  package var summary: String { "\(target)" }
  package var readable: String { "TCP \(summary)" }
  package var noticesEnd: Bool { isHeld }
  package var contact: ProbeContact? { ProbeContact(target: target, tls: nil, passwordFile: nil, role: nil) }
  package var fingerprint: Fields { Fields(target, exchange, isHeld) }

  package mutating func move(to endpoint: Endpoint) -> ProbeSpecification.Kind? {
    target = .endpoint(endpoint)
    return .tcp(self)
  }
}

/// The bytes that a TCP or UDP probe sends, and the rules for the reply.
package struct Exchange: Codable, Hashable, Sendable {
  /// The request. Empty if the server speaks first.
  package var send: [UInt8]
  /// The rules that the reply must satisfy. Without rules, any reply is accepted.
  package var expect: [TextRule]

  package init(send: [UInt8] = [], expect: [TextRule] = []) {
    self.send = send
    self.expect = expect
  }
}

/// Sends a request and checks the reply on a stream. The reply has no known end, so reading stops at the exact byte
/// that satisfies all rules. That makes the result independent of TCP segmentation.
package struct ExchangeDialogue: Dialogue {
  private let exchange: Exchange
  private var check: BodyCheck
  private var beginning: [UInt8] = []

  package init(_ exchange: Exchange) {
    self.exchange = exchange
    check = BodyCheck(exchange.expect)
  }

  package let closingBytes: [UInt8] = []

  package mutating func question() -> [UInt8] { exchange.send }

  package mutating func hear(_ bytes: some Collection<UInt8>) -> DialogueProgress {
    beginning += bytes.prefix(max(0, 4 * ReceivedText.longestShown - beginning.count))
    for byte in bytes {
      check.feed(CollectionOfOne(byte))
      if check.isBroken { return .complete(fault: faultSoFar, said: said) }
      if check.hasSeenAll { return .complete(fault: nil, said: said) }
    }
    return .incomplete
  }

  package mutating func hearEnd() -> DialogueProgress {
    .complete(fault: check.isKept ? nil : faultSoFar ?? .closed, said: said)
  }

  /// A reply that has begun but is still being read has not matched yet, so it counts as unexpected if nothing follows.
  package var faultSoFar: ProbeOutcome? { beginning.isEmpty ? nil : .unexpected(said) }

  private var said: String { ReceivedText.shown(beginning) }
}
