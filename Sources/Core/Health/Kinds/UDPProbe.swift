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
