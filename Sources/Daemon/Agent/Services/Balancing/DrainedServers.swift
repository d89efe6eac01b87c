// Server drains survive a restart of the agent, since a server's maintenance often outlasts an upgrade of Baton.

import Balancing
import Base
import Control
import Journal

extension DrainedServer {
  var name: ServiceName { ServiceName(group: group, service: service) }

  /// Restores this saved drain in the balancer, unless the drain has expired.
  func restore(in balancer: inout Balancer, at now: Instant) -> [BalanceEvent] {
    let left = until.map { $0 - .now }
    guard left.map({ $0 > .zero }) ?? true, let server = balancer.servers.first(where: { $0.server.name == server })
    else {
      return []
    }
    return balancer.drainServer(server.server.endpoint, for: left, at: now)
  }
}

extension BalancedGroups {
  func drainedServers(at now: Instant) -> [DrainedServer] {
    groups.flatMap { group in
      group.services.flatMap { service in
        service.servers.compactMap { server in
          server.drain.map { drain in
            DrainedServer(
              group: group.settings.name,
              service: service.specification.name,
              server: server.server.name,
              until: drain.until.map { Timestamp.now + ($0 - now) }
            )
          }
        }
      }
    }
  }

  func find(_ request: ServerDrainRequest) throws(Failure) -> (service: ServiceName, server: Endpoint) {
    let found = names.filter { $0.service == request.service && (request.group ?? $0.group) == $0.group }
    guard let name = found.first, let service = service(name) else {
      let known = names.prefix(20).map(\.description).joined(separator: ", ")
      throw Failure(
        .unknownService,
        "there is no virtual service \"\(request.group.map { "\($0)/" } ?? "")\(request.service)\" on this host",
        hint: known.isEmpty ? "no `services` are configured" : "services are: \(known)"
      )
    }
    guard found.count == 1 else {
      let list = found.map(\.description).joined(separator: ", ")
      throw Failure(.unknownService, "several groups have a service \"\(request.service)\"", hint: "say which: \(list)")
    }
    let servers = service.servers.map(\.server)
    let meant = servers.filter { [$0.name, "\($0.address)"].contains(request.server) }
    guard let server = meant.first, meant.count == 1 else {
      throw Failure(
        .unknownService,
        "\(name) has \(meant.isEmpty ? "no" : "more than one") server \"\(request.server)\"",
        hint: "servers are: \((meant.isEmpty ? servers : meant).map(\.name).joined(separator: ", "))"
      )
    }
    return (name, server.endpoint)
  }
}

extension BalanceEvent {
  /// Whether this event drained or resumed a server.
  var changesDrain: Bool {
    switch self {
    case .drainBegan, .resumed: true
    case .becameIdle, .serverUp, .serverDown, .quorumLost, .quorumRegained: false
    }
  }
}
