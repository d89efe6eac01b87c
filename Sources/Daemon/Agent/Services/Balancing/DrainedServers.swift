// Server drains are saved and shared with the other nodes, since a server's maintenance often outlasts an agent or a master.

import Balancing
import Base
import Control
import Journal

/// The latest `baton drain` for one server.
struct DrainOrder: Hashable, Sendable {
  let name: ServiceName
  let server: RealServer
  let revision: UInt64
  /// Nil once the drain has ended.
  let drain: BalancedServer.Drain?
  /// The other nodes of the group.
  let peers: [String]

  /// Identifies a server among the nodes.
  static func key(of server: RealServer, in name: ServiceName) -> UInt64 { fnv1a("\(name) \(server.name)".utf8) }

  /// The revision of a new command. It beats all that this node knows of, whatever the clocks say. The wall clock decides
  /// between nodes that do not hear each other, and chance between commands of the same millisecond.
  static func revision(after former: UInt64) -> UInt64 {
    max((former >> 16) + 1, UInt64(clamping: Timestamp.now.milliseconds)) << 16 | UInt64.random(in: 0...0xffff)
  }

  /// How long the drain still lasts: zero or less once it has ended, and nil if it has no end.
  func left(at now: Instant) -> Duration? {
    guard let drain else { return .zero }
    return drain.until.map { $0 - now }
  }
}

extension DrainedServer {
  /// A drain that has ended is saved with an end in 1970, so that neither a wrong clock nor an earlier release revives it.
  init(_ order: DrainOrder, at now: Instant) {
    let until: Timestamp? = order.left(at: now).map { $0 > .zero ? Timestamp.now + $0 : Timestamp(milliseconds: 0) }
    self.init(
      group: order.name.group,
      service: order.name.service,
      server: order.server.name,
      until: until,
      revision: order.revision
    )
  }

  var name: ServiceName { ServiceName(group: group, service: service) }

  /// Restores this saved drain in the balancer. A running one of an earlier release counts as given now.
  func restore(in balancer: inout Balancer, at now: Instant) -> [BalanceEvent] {
    let left: Duration? = until.map { $0 - .now }
    guard revision != nil || left.map({ $0 > .zero }) ?? true,
      let found = balancer.servers.first(where: { $0.server.name == server })
    else { return [] }
    return balancer.order(
      found.server.endpoint,
      drainedFor: left,
      revision: revision ?? DrainOrder.revision(after: 0),
      at: now
    )
  }
}

extension BalancedGroups {
  /// The latest command for each server that has had one.
  var drainOrders: [DrainOrder] {
    var orders: [DrainOrder] = []
    for group in groups {
      for service in group.services {
        let name = ServiceName(group: group.settings.name, service: service.specification.name)
        orders += service.servers.filter { $0.drainRevision > 0 }.map {
          DrainOrder(name: name, server: $0.server, revision: $0.drainRevision, drain: $0.drain, peers: group.peers)
        }
      }
    }
    return orders
  }

  func find(_ request: ServerDrainRequest) throws(Failure) -> (service: ServiceName, server: BalancedServer) {
    let found = names.filter { $0.service == request.service && (request.group ?? $0.group) == $0.group }
    guard let name = found.first, let service = service(name) else {
      let known: String = abridged(names.map(\.description), to: 20)
      let meant: String? = didYouMean(request.service, among: names.map(\.service).filter { $0 != request.service })
      throw Failure(
        .unknownService,
        "there is no virtual service \"\(request.group.map { "\($0)/" } ?? "")\(request.service)\" on this host",
        hint: known.isEmpty ? "no `services` are configured" : meant ?? "services are: \(known)"
      )
    }
    guard found.count == 1 else {
      let list = found.map(\.description).joined(separator: ", ")
      throw Failure(.unknownService, "several groups have a service \"\(request.service)\"", hint: "say which: \(list)")
    }
    let servers = service.servers
    let meant = servers.filter { [$0.server.name, "\($0.server.address)"].contains(request.server) }
    guard let server = meant.first, meant.count == 1 else {
      throw Failure(
        .unknownService,
        "\(name) has \(meant.isEmpty ? "no" : "more than one") server \"\(request.server)\"",
        hint: "servers are: \((meant.isEmpty ? servers : meant).map(\.server.name).joined(separator: ", "))"
      )
    }
    return (name, server)
  }
}
