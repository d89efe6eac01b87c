// Metrics of routed networks: the sessions with routers, what is announced, anycast, and moves that wait for the operator.

extension Metrics {
  static let ofRoutes: [Definition] = [
    Definition("baton_bgp_session_up", .gauge, "Whether the BGP session is established.", labels: ["router"]) {
      $0.sessions.map { .init($0.peer, value: $0.isUp) }
    },
    Definition(
      "baton_bgp_session_error",
      .gauge,
      "Always 1: the BGP session is down, with this kind of error.",
      labels: ["router", "error"]
    ) { stats in
      stats.sessions.filter { !$0.isUp }.compactMap { session in
        session.lastError.map { .init(session.peer, $0.kind, value: true) }
      }
    },
    Definition(
      "baton_bgp_session_establishments_total",
      .counter,
      "How often the BGP session has been established.",
      labels: ["router"]
    ) { $0.sessions.map { .init($0.peer, value: Double($0.establishments)) } },
    Definition("baton_bgp_prefixes_announced", .gauge, "Prefixes announced to the router.", labels: ["router"]) {
      $0.sessions.map { .init($0.peer, value: Double($0.announced)) }
    },
    Definition(
      "baton_group_addresses_announced",
      .gauge,
      "VIPs of the group that this node announces to at least one router. Only with bgp.",
      labels: ["group"]
    ) { stats in
      stats.status.groups.filter(\.usesBGP).map { group in
        .init(group.name, value: Double(group.virtualAddresses.count { $0.announced == true }))
      }
    },
    Definition(
      "baton_anycast_serving",
      .gauge,
      "Whether this node serves the anycast group. Absent where it takes no part.",
      labels: ["group"]
    ) { stats in
      stats.status.groups.filter { $0.isAnycast && $0.priority > 0 }.map { .init($0.name, value: $0.state == .master) }
    },
    Definition("baton_anycast_nodes", .gauge, "Nodes known to serve the anycast group.", labels: ["group"]) { stats in
      stats.status.groups.filter(\.isAnycast).map { .init($0.name, value: Double($0.servers.count)) }
    },
    Definition(
      "baton_group_move_pending",
      .gauge,
      "Always 1: a move to the named node waits for the operator.",
      labels: ["group", "to", "cause"]
    ) { stats in
      stats.status.groups.compactMap { group in
        group.pendingMove.map { .init(group.name, $0.node, $0.cause.rawValue, value: true) }
      }
    },
  ]
}

extension StatsReport {
  fileprivate var sessions: [BGPSessionReport] { status.bgp?.sessions ?? [] }
}
