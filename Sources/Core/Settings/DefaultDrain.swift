// A failback and the return after a hiccup gain nothing that is worth a connection, so they drain without being told.
// But two hosts serve during a drain, which would give a database two writers. The default therefore covers only the
// web's ports, in a group that has no sign of state. Docs/Design/Election.md#drain

import Health

/// Whether a group on a link that has no `drain` time drains its web clients.
package enum DefaultDrain: Hashable, Codable, Sendable {
  case inapplicable
  case on
  /// The file has `drain: 0s`.
  case off

  /// The VIPs' TCP ports whose connections are drained. All other connections are reset.
  package static let ports: [UInt16] = [80, 443]
  package static var portsText: String { "ports " + ports.map(\.description).joined(separator: " and ") }
  package static let time: Duration = .seconds(30)
}

extension GroupSettings {
  package var probesWebPort: Bool { probes.compactMap(\.kind.tcpPort).contains(where: DefaultDrain.ports.contains) }

  /// Why a group that probes a web port does not drain by default; nil if it does.
  package func obstacleToDefaultDrain(isGated: Bool) -> String? {
    if delivery.link?.defaultDrain == .off { return "the group has `drain: 0s`" }
    if let obstacle = obstacle(to: .drain) { return obstacle }
    if delivery.link == nil || virtualAddresses.allSatisfy(\.address.isLinkLocal) {
      return "the default needs a VIP on a LAN that is not link-local"
    }
    if safety == .quorum { return "with a quorum, only one host may serve" }
    if !resetsConnections { return "the group has `reset-connections: false`" }
    if !services.isEmpty { return "the group has `services`" }
    if !mayMoveTwice { return "a hook that runs at once may start or stop the service" }
    if let probe = probes.first(where: \.kind.suggestsState) {
      return "probe \(probe.name) may guard data that two hosts must not change at once"
    }
    return isGated ? nil : "a drain needs the gate"
  }
}

extension ProbeSpecification.Kind {
  fileprivate var tcpPort: UInt16? {
    switch self {
    case .tcp, .http, .grpc: endpoint?.port
    case .watch(.listener(let listener)) where listener.transport == .tcp: listener.port
    default: nil
    }
  }

  /// The ports of MySQL, PostgreSQL and Redis.
  private static let databasePorts: [UInt16] = [3306, 5432, 6379]

  /// Whether it speaks a database's protocol, or checks a database's port.
  var isOfDatabase: Bool { traits.isOfDatabase || Self.databasePorts.contains { $0 == tcpPort } }

  /// A program or a file can stand for anything, such as the role of a database.
  fileprivate var suggestsState: Bool {
    switch self {
    case .exec, .watch(.file): true
    default: asksRole || isOfDatabase
    }
  }
}
