// Builds the control socket's reports on virtual services from the balancers' state and the IPVS counters.

import Balancing
import Base
import Control
import Journal
import System

extension BalancedGroups {
  mutating func count(_ counters: [ServiceCounters], asked: Instant, at now: Instant) -> [ServiceEvent] {
    let counted = Counted(counters)
    return names.flatMap { name in
      change(name) { $0.count(counted.open($0.specification), asked: asked, at: now) }
    }
  }
}

/// The IPVS counters, indexed by service.
struct Counted {
  private let services: [ServiceTraffic: ServiceCounters]

  init(_ counters: [ServiceCounters]) {
    services = Dictionary(counters.map { ($0.traffic, $0) }, uniquingKeysWith: { first, _ in first })
  }

  /// Returns each server's open connections, summed over all addresses of the service.
  func open(_ service: ServiceSpecification) -> [Endpoint: Int] {
    var open: [Endpoint: Int] = [:]
    for traffic in service.traffic {
      for server in services[traffic]?.servers ?? [] {
        open[Endpoint(address: server.address, port: server.port), default: 0] += traffic.open(of: server)
      }
    }
    return open
  }

  /// Returns the traffic totals of a service, or nil if the service is not in the kernel.
  func total(_ service: ServiceSpecification) -> TrafficReport? {
    TrafficReport(service.traffic.compactMap { services[$0]?.total })
  }

  /// Returns the traffic totals of one real server of a service.
  func total(_ service: ServiceSpecification, _ endpoint: Endpoint) -> TrafficReport? {
    let servers = service.traffic.flatMap { services[$0]?.servers ?? [] }
    return TrafficReport(servers.filter { $0.address == endpoint.address && $0.port == endpoint.port }.map(\.total))
  }
}

extension ServiceTraffic {
  /// The connections that a drain waits for. A TCP port's closed connections, which linger for two minutes, do not
  /// count. Other services, including those by firewall mark, count inactive entries too.
  fileprivate func open(of server: ServerCounters) -> Int {
    switch self {
    case .port(_, _, over: .tcp): Int(server.active)
    case .port, .mark: Int(server.active) + Int(server.inactive)
    }
  }
}

extension TrafficReport {
  /// Sums the counters. Returns nil if `parts` is empty.
  fileprivate init?(_ parts: [TrafficCounters]) {
    guard !parts.isEmpty else { return nil }
    func sum(_ part: (TrafficCounters) -> UInt64) -> UInt64 { parts.reduce(0) { $0 &+ part($1) } }
    self.init(
      connections: sum(\.connections),
      bytesIn: sum(\.bytesIn),
      bytesOut: sum(\.bytesOut),
      connectionsPerSecond: sum(\.connectionRate),
      bytesInPerSecond: sum(\.byteRateIn),
      bytesOutPerSecond: sum(\.byteRateOut)
    )
  }
}

extension ServicesReport {
  /// - Parameters:
  ///   - status: Which groups are reported on, and who holds them.
  ///   - refusals: The entries that the kernel refused to install, with the errors.
  init(
    _ status: StatusReport,
    _ services: BalancedGroups,
    _ counters: Result<[ServiceCounters], SystemError>,
    _ refusals: [RoutingEntry: Errno],
    at now: Instant
  ) {
    var problem: String?
    if case .failure(let error) = counters { problem = "\(error)" }
    let counted = Counted((try? counters.get()) ?? [])
    let groups = Dictionary(status.groups.map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })
    self.init(
      node: status.node,
      time: status.time,
      groups: services.groups.compactMap { group in
        groups[group.settings.name].map { known in
          ServicesOfGroup(
            name: known.name,
            master: known.master,
            services: group.services.map { ServiceReport($0, counted, refusals, at: now) }
          )
        }
      },
      countersProblem: problem
    )
  }
}

extension ServiceReport {
  fileprivate init(_ balancer: Balancer, _ counted: Counted, _ refusals: [RoutingEntry: Errno], at now: Instant) {
    let service = balancer.specification
    let table = balancer.services(at: now).first?.servers ?? []
    let shares = Dictionary(table.map { ($0.endpoint, Int($0.weight)) }, uniquingKeysWith: { first, _ in first })
    let open = counted.open(service)
    self.init(
      name: service.name,
      traffic: service.traffic.map(\.readable),
      scheduler: service.scheduler.rawValue,
      state: balancer.isSorry ? .sorry : balancer.isFailingOpen ? .desperate : .serving,
      weight: balancer.fitWeight,
      quorum: service.quorum,
      sorryServer: service.sorryServer?.name,
      problem: service.traffic.lazy.compactMap { refusals[.service($0)] }.first.map { "\($0)" },
      counted: counted.total(service),
      servers: balancer.servers.map { server in
        let endpoint = server.server.endpoint
        return ServerReport(
          server,
          share: shares[endpoint],
          connections: open[endpoint],
          counted: counted.total(service, endpoint),
          at: now
        )
      }
    )
  }
}

extension ServerReport {
  fileprivate init(
    _ server: BalancedServer,
    share: Int?,
    connections: Int?,
    counted: TrafficReport?,
    at now: Instant
  ) {
    let isAsked = server.specification.probe != nil
    self.init(
      name: server.server.name,
      forwarding: server.server.forwarding.rawValue,
      weight: Int(server.server.weight),
      share: share,
      verdict: isAsked ? ProbeReport.Verdict(server.judgement.state) : .passing,
      failure: server.isHealthy ? nil : server.judgement.lastFailure.map { "\($0)" },
      drain: server.drain.map { drain in
        ServerDrainState(
          since: .now + (drain.since - now),
          until: drain.until.map { .now + ($0 - now) },
          done: drain.isDone
        )
      },
      connections: connections,
      counted: counted
    )
  }
}

extension ServerDrainReport {
  /// Extracts one server from a report. Returns nil if the report does not contain the server.
  init?(_ report: ServicesReport, _ name: ServiceName, _ server: Endpoint) {
    let services = report.groups.first { $0.name == name.group }?.services
    guard let service = services?.first(where: { $0.name == name.service }),
      let found = service.servers.first(where: { [server.description, "\(server.address)"].contains($0.name) })
    else { return nil }
    self.init(node: report.node, group: name.group, service: service, server: found)
  }
}
