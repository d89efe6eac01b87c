// A service also listens on ports that are closed on purpose, such as that of its statistics.

import Base

/// A port of a service that clients may use.
struct ClientPort: Hashable, CustomStringConvertible {
  let number: UInt16
  let transport: ServiceTraffic.Transport

  /// `TCP port 80`
  var description: String { "\(transport.rawValue.uppercased()) port \(number)" }

  /// The closed ports of one service that deserve a warning: those that are evidently for clients, or else all, if none
  /// is open. The ports of DNS and HTTPS are for clients, and so is that of HTTP unless HTTPS is open.
  ///
  /// - Parameter intended: The ports that the configuration of Baton or of the service shows to be for clients.
  static func blocked(among ports: [Self], intended: Set<Self>, isClosed: (Self) -> Bool) -> [Self] {
    let closed: [Self] = ports.filter(isClosed)
    let servesHTTPS: Bool = ports.contains { $0.number == 443 && !closed.contains($0) }
    let usual: [UInt16] = servesHTTPS ? [53, 443] : [53, 80, 443]
    let needed: [Self] = ports.filter { intended.contains($0) || usual.contains($0.number) }
    if needed.isEmpty { return closed == ports ? closed : [] }
    return needed.filter(closed.contains)
  }
}
