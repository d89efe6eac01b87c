// `services:` of a group: what the host that has the addresses spreads over other servers.

import Balancing
import Base
import Health

/// What holds for a virtual service unless the file says otherwise.
package enum ServiceDefaults {
  /// The server with the fewest connections for its weight is next, as ipvsadm(8) has it.
  package static let scheduler = VirtualService.Scheduler.wlc
  /// It asks nothing of the servers but the way back.
  package static let forwarding = RealServer.Forwarding.nat
  /// How many services a group may have, and how many servers a service.
  package static let mostServices = 4096
  package static let mostServers = 256
}

/// One entry of `services:`.
struct DraftService {
  var specification: ServiceSpecification
  /// Where its name stands.
  var position: SourcePosition
}

extension Reader where Value == [DraftService] {
  /// - Parameter addresses: Those of the group.
  static func services(of addresses: [VirtualAddress]) -> Reader {
    let vips = ServiceCheck.VIPs(addresses.map(\.address))
    return named(
      "service",
      count: 1...ServiceDefaults.mostServices,
      example: "http: { port: 80, servers: [10.0.0.11, 10.0.0.12] }"
    ) { name in .service(name, of: vips) }
  }
}

extension Reader where Value == DraftService {
  fileprivate static func service(_ name: Located<String>, of vips: ServiceCheck.VIPs) -> Reader {
    section("a service's settings", example: "{ port: 80, servers: [10.0.0.11, 10.0.0.12] }") { map in
      let port = map.required("port", or: ["mark"], .servicePort, example: "port: 80")
      let mark = map.optional("mark", .integer(in: 1...Int(UInt32.max)))
      let address = Reader<IPAddress>.scalar("an IP address", example: "192.0.2.10") { (text) throws(UnreadableText) in
        try AddressText.address(text, "a virtual service")
      }
      let own = map.optional(
        "address",
        .oneOrMore(of: address.located, "address", plural: "addresses", count: 1...max(vips.inOrder.count, 1))
      )
      let defaults = ServerDefaults(
        port: port?.number,
        forwarding: map.optional("forwarding", .word) ?? ServiceDefaults.forwarding
      )
      let scheduler = map.located("scheduler", Reader<VirtualService.Scheduler>.word)
      let servers = Reader<[DraftServer]>.list(
        of: .server(defaults),
        "server",
        plural: "servers",
        count: 1...ServiceDefaults.mostServers
      )
      let drafts = map.required("servers", servers, example: "servers: [10.0.0.11, 10.0.0.12]")
      let probe = map.optional("probe", Reader<ServerProbe> { ServerProbe(service: name.value, node: $0, subject: $1) })
      var sorry = defaults
      sorry.isSorry = true
      let sorryServer = map.optional("sorry-server", .server(sorry))
      let onFailure = map.optional("on-failure", Reader<ServiceSpecification.FailureRule>.word)
      let check = ServiceCheck(map: map, vips: vips, servers: drafts ?? [], sorryServer: sorryServer)
      let traffic = check.traffic(port, mark: mark, own)
      var service = ServiceSpecification(
        name: name.value,
        traffic: traffic,
        scheduler: scheduler?.value ?? ServiceDefaults.scheduler,
        servers: specifications(of: drafts ?? [], in: name.value, probe, port, map)
      )
      (service.onFailure, service.sorryServer) = (onFailure ?? .remove, sorryServer?.server)
      (service.persistence, service.persistencePrefix) = check.persistence()
      (service.quorum, service.hysteresis) = check.quorum()
      service.slowStart = check.slowStart(scheduler?.value ?? ServiceDefaults.scheduler)
      return drafts == nil || traffic.isEmpty ? nil : DraftService(specification: service, position: name.position)
    }
  }

  /// The servers, each with the probe that asks it.
  private static func specifications(
    of drafts: [DraftServer],
    in service: String,
    _ probe: ServerProbe?,
    _ port: ServicePort?,
    _ map: MappingReader
  ) -> [ServerSpecification] {
    // A mistake in the probe of all is told once.
    var hasProbe = true
    return drafts.map { draft in
      var specification = ServerSpecification(draft.server)
      if let own = draft.probe {
        let subject = Subject(name: "`probe` of \(draft.server.name)", diagnostics: map.subject.diagnostics)
        let own = ServerProbe(service: service, node: own, subject: subject)
        specification.probe = own.probe(of: draft.server)
      } else if let probe {
        if hasProbe { specification.probe = probe.probe(of: draft.server) }
        hasProbe = specification.probe != nil
      } else if port?.transport == .tcp, !map.has("probe") {
        specification.probe = ServerProbe.connection(to: draft.server, of: service)
      }
      return specification
    }
  }
}

/// `80`, or `53/udp`.
struct ServicePort {
  let number: UInt16
  let transport: ServiceTraffic.Transport
}

extension Reader where Value == ServicePort {
  fileprivate static var servicePort: Reader {
    scalar("a port", example: "80") { (text) throws(UnreadableText) in
      let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      let words = ServiceTraffic.Transport.allCases.map { "/\($0.rawValue)" }
      guard let transport = parts.count == 2 ? ServiceTraffic.Transport(rawValue: parts[1]) : .tcp else {
        throw UnreadableText(
          "expected \(alternatives(words)) after the port, found \(quoted("/" + parts[1]))",
          "write, for example, `53/udp`"
        )
      }
      return ServicePort(number: try AddressText.port(parts[0]), transport: transport)
    }
  }
}
