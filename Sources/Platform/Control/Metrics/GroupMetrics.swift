// Per-group metrics: masters, eligibility and moves.

extension Metrics {
  static let ofGroups: [Definition] = [
    Definition(
      "baton_group_state",
      .gauge,
      "This node's state: 0 init, 1 backup, 2 master, 3 fault, 4 witness.",
      labels: ["group"]
    ) { $0.groups { Double($0.state.number) } },
    Definition(
      "baton_group_master",
      .gauge,
      "Whether this node is the group's master. Absent with anycast.",
      labels: ["group"]
    ) {
      $0.elected { $0.state == .master ? 1 : 0 }
    },
    Definition(
      "baton_group_has_master",
      .gauge,
      "Whether the group has a known master.",
      labels: ["group"]
    ) { $0.groups { $0.master == nil ? 0 : 1 } },
    Definition(
      "baton_group_heartbeats_blocked",
      .gauge,
      "Whether the group's VIPs answer pings although this node receives no heartbeats from a master.",
      labels: ["group"]
    ) { $0.groups { $0.heartbeatsBlocked ? 1 : 0 } },
    Definition(
      "baton_group_standbys",
      .gauge,
      "Live backup nodes that are eligible to take over, by themselves or by a handover. Absent with anycast.",
      labels: ["group"]
    ) { $0.elected { Double($0.standbys.count + $0.manualStandbys.count) } },
    Definition(
      "baton_group_replicas",
      .gauge,
      "Live nodes that would take over once their database is promoted. Absent with anycast.",
      labels: ["group"]
    ) { $0.elected { Double($0.replicas.count) } },
    Definition(
      "baton_group_primary_conflict",
      .gauge,
      "Whether several of the group's databases have been primary for longer than a switchover takes.",
      labels: ["group"]
    ) { $0.groups { $0.primaryConflict == true ? 1 : 0 } },
    Definition(
      "baton_group_changed_timestamp_seconds",
      .gauge,
      "Time of the group's last state change on this node.",
      labels: ["group"]
    ) { $0.groups { $0.since.inSeconds } },
    Definition(
      "baton_group_last_served_timestamp_seconds",
      .gauge,
      "When the node was last known as master; now for the master. Absent without a record, and with anycast.",
      labels: ["group", "node"]
    ) { $0.lastServed },
    Definition(
      "baton_group_term",
      .gauge,
      "The election term, which increases with every change of master.",
      labels: ["group"]
    ) {
      $0.groups { Double($0.term) }
    },
    Definition(
      "baton_group_priority",
      .gauge,
      "This node's priority after the weights of probes; 0 when it has none.",
      labels: ["group"]
    ) { $0.groups { Double($0.effectivePriority) } },
    Definition("baton_group_addresses", .gauge, "VIPs configured in the group.", labels: ["group"]) {
      $0.groups { Double($0.virtualAddresses.count) }
    },
    Definition(
      "baton_group_addresses_present",
      .gauge,
      "VIPs of the group that are present on this host.",
      labels: ["group"]
    ) { $0.groups { Double($0.virtualAddresses.count(where: \.present)) } },
    Definition(
      "baton_group_voters",
      .gauge,
      "Live voting nodes, including this one. Only with safety: quorum.",
      labels: ["group"]
    ) { $0.votes { Double($0.heard) } },
    Definition(
      "baton_group_majority",
      .gauge,
      "How many votes a master needs.",
      labels: ["group"]
    ) { $0.votes { Double($0.majority) } },
    Definition(
      "baton_arbiter_up",
      .gauge,
      "Whether the arbiter (etcd) is reachable from this node. Only with an arbiter."
    ) { $0.arbiter { $0.problem == nil ? 1 : 0 } },
    Definition(
      "baton_arbiter_latency_seconds",
      .gauge,
      "How long the arbiter's last answer took."
    ) { $0.arbiter { $0.latencyMicroseconds.map { Double($0) / 1_000_000 } } },
    Definition(
      "baton_group_warnings",
      .gauge,
      "Active warnings about the group's VIPs on this node.",
      labels: ["group"]
    ) { stats in
      // Each failed hook is a warning too, and has a metric of its own.
      stats.groups { Double(max($0.warnings.count - $0.nodes.compactMap(\.failedHooks).joined().count, 0)) }
    },
  ]

  static let ofMoves: [Definition] = [
    Definition(
      "baton_group_transitions_total",
      .counter,
      "State transitions of the group on this node, by new state and reason.",
      labels: ["group", "to", "reason"]
    ) { $0.transitions.map { .init($0.group, $0.to.rawValue, $0.reason, value: $0.count) } },
    Definition(
      "baton_group_ride_throughs_total",
      .counter,
      "Provisional takeovers by this node: `returned` after a hiccup, `cut-off` if the master served on, or `final`.",
      labels: ["group", "outcome"]
    ) {
      $0.rideThroughs.flatMap {
        [
          .init($0.group, "returned", value: $0.returned), .init($0.group, "cut-off", value: $0.cutOff),
          .init($0.group, "final", value: $0.final),
        ]
      }
    },
    Definition(
      "baton_failover_duration_seconds",
      .histogram,
      "Time from the last heartbeat of a failed master until this node has announced each VIP."
    ) { [.init(spans: .init($0.failovers))] },
    Definition(
      "baton_handover_duration_seconds",
      .histogram,
      "Time from the previous master's removal of its first VIP until this node has announced each VIP."
    ) { [.init(spans: .init($0.handovers))] },
    Definition(
      "baton_address_change_duration_seconds",
      .histogram,
      "How long the kernel took to add or remove a group's addresses.",
      labels: ["operation"]
    ) { [.init("add", spans: .init($0.additions)), .init("remove", spans: .init($0.removals))] },
    Definition(
      "baton_address_change_failures_total",
      .counter,
      "How often the kernel refused to add or remove addresses."
    ) { [.init(value: $0.refusedChanges)] },
    Definition(
      "baton_group_connections",
      .gauge,
      "How many TCP connections are in the list that the master replicates.",
      labels: ["group"]
    ) { $0.connections { [.init($0, value: Double($1.listed))] } },
    Definition(
      "baton_connections_reset_total",
      .counter,
      "How many TCP connections this node has reset: by `abort` as old master, by `tickle` as new one.",
      labels: ["group", "method"]
    ) { $0.connections { [.init($0, "abort", value: $1.aborted), .init($0, "tickle", value: $1.tickled)] } },
    Definition(
      "baton_connections_drained_total",
      .counter,
      "How many TCP connections have finished on this node while it drained as old master.",
      labels: ["group"]
    ) { $0.connections { [.init($0, value: $1.drained)] } },
    Definition(
      "baton_group_draining",
      .gauge,
      "Whether this node is draining the group's connections as old master.",
      labels: ["group"]
    ) { $0.draining { $0 == nil ? 0 : 1 } },
    Definition(
      "baton_group_draining_connections",
      .gauge,
      "How many TCP connections this node has left to drain.",
      labels: ["group"]
    ) { $0.draining { Double($0?.connections ?? 0) } },
  ]
}

extension StatsReport {
  /// A sample of each node that has been master of a group.
  fileprivate var lastServed: [Metrics.Definition.Sample] {
    status.groups.filter { !$0.isAnycast }.flatMap { group in
      group.nodes.compactMap { member -> Metrics.Definition.Sample? in
        guard let time: Timestamp = member.state == .master ? status.time : member.lastServed else { return nil }
        return .init(group.name, member.node, value: time.inSeconds)
      }
    }
  }

  /// A sample of each group in which a master needs a majority.
  fileprivate func votes(_ value: (VoteReport) -> Double) -> [Metrics.Definition.Sample] {
    status.groups.compactMap { group in group.votes.map { .init(group.name, value: value($0)) } }
  }

  /// A sample of the arbiter, which is one for all groups.
  fileprivate func arbiter(_ value: (VoteReport.Arbiter) -> Double?) -> [Metrics.Definition.Sample] {
    status.groups.lazy.compactMap(\.votes?.arbiter).first.flatMap(value).map { [.init(value: $0)] } ?? []
  }

  /// Samples of each group that resets connections.
  fileprivate func connections(_ samples: (String, ConnectionsReport) -> [Metrics.Definition.Sample]) -> [Metrics
    .Definition.Sample]
  {
    status.groups.flatMap { group in group.connections.map { samples(group.name, $0) } ?? [] }
  }

  /// A sample of each group, from this node's drain in it.
  fileprivate func draining(_ value: (DrainingReport?) -> Double) -> [Metrics.Definition.Sample] {
    groups { value($0.draining(on: status.node)) }
  }

  /// A sample of each group that is to have one master. Alerts that count masters, also older ones, thus leave anycast alone.
  fileprivate func elected(_ value: (GroupReport) -> Double) -> [Metrics.Definition.Sample] {
    status.groups.compactMap { $0.isAnycast ? nil : .init($0.name, value: value($0)) }
  }

  /// A sample of each group.
  fileprivate func groups(_ value: (GroupReport) -> Double) -> [Metrics.Definition.Sample] {
    status.groups.map { .init($0.name, value: value($0)) }
  }
}

extension GroupReport.State {
  var number: Int {
    switch self {
    case .initial: 0
    case .backup: 1
    case .master: 2
    case .fault: 3
    case .witness: 4
    }
  }
}
