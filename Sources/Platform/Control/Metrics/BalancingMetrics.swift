// Metrics of virtual services and their servers.

extension Metrics {
  static let ofBalancing: [Definition] = [
    Definition(
      "baton_service_weight",
      .gauge,
      "The weight of the servers that get new connections of the virtual service.",
      labels: ["group", "service"]
    ) { $0.services { $0.weight } },
    Definition(
      "baton_service_quorum",
      .gauge,
      "The weight that they must have together.",
      labels: ["group", "service"]
    ) { $0.services { $0.quorum } },
    Definition(
      "baton_service_problem",
      .gauge,
      "Whether the kernel lacks the virtual service, or has another one.",
      labels: ["group", "service"]
    ) { $0.services { $0.problem == nil ? 0 : 1 } },
    Definition(
      "baton_server_passing",
      .gauge,
      "Whether the server passes its probe. Absent before the first verdict.",
      labels: server
    ) { $0.servers { $0.verdict == .unknown ? nil : $0.verdict == .passing ? 1 : 0 } },
    Definition(
      "baton_server_drained",
      .gauge,
      "Whether an operator keeps new connections from the server.",
      labels: server
    ) { $0.servers { $0.drain == nil ? 0 : 1 } },
    Definition(
      "baton_server_connections",
      .gauge,
      "Connections to the server that are open. Only where the kernel has it.",
      labels: server
    ) { $0.servers { $0.connections.map(Double.init) } },
    Definition(
      "baton_server_connections_total",
      .counter,
      "Connections that the server got since the kernel has it.",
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
      "Bytes from the server to clients, where they come through this host.",
      labels: server
    ) { $0.servers { $0.counted.map { Double($0.bytesOut) } } },
  ]

  private static let server = ["group", "service", "server"]
}

extension StatsReport {
  /// A sample of each virtual service.
  fileprivate func services(_ value: (ServiceReport) -> Int) -> [Metrics.Definition.Sample] {
    (services ?? []).flatMap { group in
      group.services.map { .init(group.name, $0.name, value: Double(value($0))) }
    }
  }

  /// A sample of each server that has a value.
  fileprivate func servers(_ value: (ServerReport) -> Double?) -> [Metrics.Definition.Sample] {
    (services ?? []).flatMap { group in
      group.services.flatMap { service in
        service.servers.compactMap { server in
          value(server).map { .init(group.name, service.name, server.name, value: $0) }
        }
      }
    }
  }
}
