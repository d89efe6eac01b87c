// Metrics of virtual services and their servers.

extension Metrics {
  static let ofBalancing: [Definition] = [
    Definition(
      "baton_service_weight",
      .gauge,
      "Total weight of the virtual service's servers that get new connections.",
      labels: ["group", "service"]
    ) { $0.services { $0.weight } },
    Definition(
      "baton_service_quorum",
      .gauge,
      "Minimum total weight of the virtual service (min-weight).",
      labels: ["group", "service"]
    ) { $0.services { $0.quorum } },
    Definition(
      "baton_service_problem",
      .gauge,
      "Whether the virtual service is missing from IPVS, or differs there.",
      labels: ["group", "service"]
    ) { $0.services { $0.problem == nil ? 0 : 1 } },
    Definition(
      "baton_server_passing",
      .gauge,
      "Whether the server passes its probe. Absent before the first result.",
      labels: server
    ) { $0.servers { $0.verdict == .unknown ? nil : $0.verdict == .passing ? 1 : 0 } },
    Definition(
      "baton_server_drained",
      .gauge,
      "Whether an operator has drained the server.",
      labels: server
    ) { $0.servers { $0.drain == nil ? 0 : 1 } },
    Definition(
      "baton_server_connections",
      .gauge,
      "Active connections to the server. Absent where it is not in IPVS.",
      labels: server
    ) { $0.servers { $0.connections.map(Double.init) } },
    Definition(
      "baton_server_connections_total",
      .counter,
      "Connections to the server since it was added to IPVS.",
      labels: server
    ) { $0.servers { $0.counted.map { Double($0.connections) } } },
    Definition(
      "baton_server_bytes_in_total",
      .counter,
      "Bytes from clients to the server.",
      labels: server
    ) { $0.servers { $0.counted.map { Double($0.bytesIn) } } },
    Definition(
      "baton_server_bytes_out_total",
      .counter,
      "Bytes from the server to clients, if they pass through this host.",
      labels: server
    ) { $0.servers { $0.counted.map { Double($0.bytesOut) } } },
  ]

  private static let server = ["group", "service", "server"]
}

extension StatsReport {
  /// A sample of each virtual service.
  fileprivate func services(_ value: (ServiceReport) -> Int) -> [Metrics.Definition.Sample] {
    services.flatMap { group in
      group.services.map { .init(group.name, $0.name, value: Double(value($0))) }
    }
  }

  /// A sample of each server that has a value.
  fileprivate func servers(_ value: (ServerReport) -> Double?) -> [Metrics.Definition.Sample] {
    services.flatMap { group in
      group.services.flatMap { service in
        service.servers.compactMap { server in
          value(server).map { .init(group.name, service.name, server.name, value: $0) }
        }
      }
    }
  }
}
