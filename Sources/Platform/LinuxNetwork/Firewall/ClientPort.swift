// A service also listens on ports that are closed on purpose, such as that of its statistics.

import Base
import Health
import Settings

/// A port of a service that clients may use.
package struct ClientPort: Hashable, Sendable, CustomStringConvertible {
  package let number: UInt16
  package let transport: ServiceTraffic.Transport

  package init(number: UInt16, transport: ServiceTraffic.Transport) {
    (self.number, self.transport) = (number, transport)
  }

  /// Whether it is the port of DNS, HTTP or HTTPS.
  var isUsual: Bool { [53, 80, 443].contains(number) }

  /// `TCP port 80`
  package var description: String { "\(transport.rawValue.uppercased()) port \(number)" }

  /// The closed ports of one service that deserve a warning: those that are evidently for clients, or else all, if none
  /// is open. The ports of DNS and HTTPS are for clients, and so is that of HTTP unless HTTPS is open.
  ///
  /// - Parameter intended: The ports that the configuration of Baton or of the service shows to be for clients.
  package static func blocked(among ports: [Self], intended: Set<Self>, isClosed: (Self) -> Bool) -> [Self] {
    let closed: [Self] = ports.filter(isClosed)
    let servesHTTPS: Bool = ports.contains { $0.number == 443 && !closed.contains($0) }
    let needed: [Self] = ports.filter { intended.contains($0) || $0.isUsual && !(servesHTTPS && $0.number == 80) }
    if needed.isEmpty { return closed == ports ? closed : [] }
    return needed.filter(closed.contains)
  }
}

extension ProbeSpecification.Kind {
  /// The port that the probe connects to or watches, on any host.
  package var clientPort: ClientPort? {
    probedSocket.map { ClientPort(number: $0.port, transport: $0.transport == .tcp ? .tcp : .udp) }
  }

  /// Whether that port is evidently for clients. A probe that asks a high port may ask a status page.
  package var namesClientPort: Bool { probedSocket.map { endpoint == nil || $0.port < 1024 } ?? false }
}

extension GroupSettings {
  /// The interface on which a VIP's clients arrive; nil with routing or a virtual MAC.
  package func clientInterface(of virtual: VirtualAddress) -> String? {
    delivery.link != nil && delivery.virtualMAC == nil ? virtual.interface : nil
  }
}
