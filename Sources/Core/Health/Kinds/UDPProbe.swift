// A UDP probe needs a request and a reply, since UDP has no handshake.

import Base

/// The datagram that a UDP probe sends, and the rules for the reply.
package struct UDPProbe: Codable, Hashable, Sendable {
  package var endpoint: Endpoint
  /// The request, which is never empty, and the rules for the reply.
  package var exchange: Exchange

  package init(endpoint: Endpoint, exchange: Exchange) {
    self.endpoint = endpoint
    self.exchange = exchange
  }
}

extension UDPProbe: Probing {
  package static let traits = ProbeTraits(name: "udp", tag: [2], subject: .udpService, hasPublicArguments: true)

  package var summary: String { "\(endpoint)" }
  package var readable: String { "UDP \(summary)" }
  package var noticesEnd: Bool { false }

  package var contact: ProbeContact? {
    ProbeContact(target: .endpoint(endpoint), tls: nil, passwordFile: nil, role: nil)
  }

  package var fingerprint: Fields { Fields(endpoint, exchange) }

  package mutating func move(to endpoint: Endpoint) -> ProbeSpecification.Kind? {
    self.endpoint = endpoint
    return .udp(self)
  }
}
