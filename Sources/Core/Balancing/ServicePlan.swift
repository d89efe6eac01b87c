// What to tell the kernel so that its virtual services become what they should be: only what differs, and never all of
// them anew. So a service that stays as it is costs nothing, and no change takes a connection from a server that stays.

import Base

/// A virtual service as the kernel has it.
package struct InstalledService: Hashable, Sendable {
  package var service: VirtualService
  /// Whether it has settings that Baton never uses, as when another program created it.
  package var isForeign: Bool

  package init(_ service: VirtualService, isForeign: Bool = false) {
    (self.service, self.isForeign) = (service, isForeign)
  }
}

/// One change of the kernel's table. Each is carried out or refused by itself.
package enum ServiceChange: Hashable, Sendable {
  /// Adds a service without any server.
  case add(VirtualService)
  /// Changes how a service spreads its connections.
  case edit(VirtualService)
  case remove(ServiceTraffic)
  case addServer(RealServer, ServiceTraffic)
  /// Changes a server's weight, limits or forwarding. Its connections stay.
  case editServer(RealServer, ServiceTraffic)
  case removeServer(RealServer, ServiceTraffic)

  package var traffic: ServiceTraffic {
    switch self {
    case .add(let service), .edit(let service): service.traffic
    case .remove(let traffic), .addServer(_, let traffic), .editServer(_, let traffic), .removeServer(_, let traffic):
      traffic
    }
  }

  /// The server that it is about; nil for the service itself.
  package var server: RealServer? {
    switch self {
    case .add, .edit, .remove: nil
    case .addServer(let server, _), .editServer(let server, _), .removeServer(let server, _): server
    }
  }
}

package enum ServicePlan {
  /// The changes from one to the other, in an order in which no service is without servers on the way.
  ///
  /// - Parameters:
  ///   - installed: Baton's services in the kernel. Unwanted ones are removed.
  ///   - wanted: Each traffic once.
  package static func changes(from installed: [InstalledService], to wanted: [VirtualService]) -> [ServiceChange] {
    var former = Dictionary(installed.map { ($0.service.traffic, $0) }, uniquingKeysWith: { first, _ in first })
    var changes: [ServiceChange] = []
    for service in wanted {
      if let old = former.removeValue(forKey: service.traffic) {
        if old.isForeign || old.service != service { changes += Self.changes(from: old, to: service) }
      } else {
        changes.append(.add(service))
        changes += service.servers.map { .addServer($0, service.traffic) }
      }
    }
    // In the order in which they were found, so that the same question has the same answer.
    return changes
      + installed.compactMap { former[$0.service.traffic] == nil ? nil : .remove($0.service.traffic) }
  }

  private static func changes(from old: InstalledService, to service: VirtualService) -> [ServiceChange] {
    var former = Dictionary(old.service.servers.map { ($0.endpoint, $0) }, uniquingKeysWith: { first, _ in first })
    var (new, edited): ([ServiceChange], [ServiceChange]) = ([], [])
    for server in service.servers {
      if let known = former.removeValue(forKey: server.endpoint) {
        if old.isForeign || known != server { edited.append(.editServer(server, service.traffic)) }
      } else {
        new.append(.addServer(server, service.traffic))
      }
    }
    let gone = old.service.servers.filter { former[$0.endpoint] != nil }
    let isSpreadAlike = !old.isForeign && old.service.spreading == service.spreading
    return (isSpreadAlike ? [] : [.edit(service)]) + new + edited + gone.map { .removeServer($0, service.traffic) }
  }
}

extension VirtualService {
  fileprivate struct Spreading: Equatable {
    let scheduler: Scheduler
    let persistence: Duration?
    let prefix: Int?
  }

  /// How connections are spread. The prefix means nothing without persistence, and defaults to all bits.
  fileprivate var spreading: Spreading {
    let prefix = persistence == nil || persistencePrefix == traffic.family.width ? nil : persistencePrefix
    return Spreading(scheduler: scheduler, persistence: persistence, prefix: prefix)
  }
}
