// A virtual service's configuration: its traffic, its real servers and their health checks.

import Base
import Health

package struct ServerSpecification: Hashable, Codable, Sendable {
  /// The server while it is fit.
  package var server: RealServer
  /// What is asked of it; nil when it counts as fit always.
  package var probe: ProbeSpecification?

  package init(_ server: RealServer, probe: ProbeSpecification? = nil) { (self.server, self.probe) = (server, probe) }
}

package struct ServiceSpecification: Hashable, Codable, Sendable {
  /// Its name, unique in its group.
  package var name: String
  /// The same port of several addresses, or one mark; at least one, all of one family.
  package var traffic: [ServiceTraffic]
  package var scheduler: VirtualService.Scheduler
  /// As `VirtualService` has them.
  package var persistence: Duration?
  package var persistencePrefix: Int?
  /// Each address and port once, of the family of the traffic.
  package var servers: [ServerSpecification]
  package var onFailure: FailureRule = .remove
  /// How much weight the servers that get connections must have together, 1 or more.
  package var quorum = 1
  /// How much more than that they must have to get them again after it was less.
  package var hysteresis = 0
  /// Gets all new connections while the real servers have less than the minimum weight.
  package var sorryServer: RealServer?
  /// How long it takes until a server that comes back has its whole share; nil for no time.
  package var slowStart: Duration?

  package enum FailureRule: String, Hashable, Codable, Sendable, CaseIterable {
    /// It leaves the service, and with it clients that would come back to it.
    case remove
    /// It gets no new connections, and keeps those that it has.
    case drain
  }

  package init(
    name: String,
    traffic: [ServiceTraffic],
    scheduler: VirtualService.Scheduler,
    servers: [ServerSpecification]
  ) {
    (self.name, self.traffic, self.scheduler, self.servers) = (name, traffic, scheduler, servers)
  }

  package var totalWeight: Int { servers.reduce(0) { $0 + Int($1.server.weight) } }

  /// By how much weights are multiplied in the kernel, so that a small one can grow in steps: shares stay as they are.
  var weightScale: UInt16 {
    let heaviest = servers.map(\.server.weight).max() ?? 0
    return slowStart != nil && heaviest <= .max / UInt16(Self.growthSteps) ? UInt16(Self.growthSteps) : 1
  }

  /// In how many steps the weight of a server grows.
  static let growthSteps = 10
}

extension RealServer {
  /// What tells it from the other servers of its service; port 0 where the client's port decides.
  package var endpoint: Endpoint { Endpoint(address: address, port: port) }

  /// `10.0.0.11:80`, or the address alone where the client's port decides.
  package var name: String { port == 0 ? "\(address)" : "\(endpoint)" }
}

extension ServiceTraffic {
  /// What belongs to it, for people: `192.0.2.10:80/tcp`, `mark 7`.
  package var readable: String {
    switch self {
    case .port(let port, let address, let transport):
      "\(Endpoint(address: address, port: port))/\(transport.rawValue)"
    case .mark(let mark, _): "mark \(mark)"
    }
  }
}
