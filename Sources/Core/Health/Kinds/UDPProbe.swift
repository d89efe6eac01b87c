// A UDP probe needs a request and a reply, since UDP has no handshake.

import Base

/// A datagram, and what the one that comes back must be.
package struct UDPProbe: Codable, Hashable, Sendable {
  package var endpoint: Endpoint
  /// What is said and expected; there is always something to send.
  package var exchange: Exchange

  package init(endpoint: Endpoint, exchange: Exchange) {
    self.endpoint = endpoint
    self.exchange = exchange
  }
}
