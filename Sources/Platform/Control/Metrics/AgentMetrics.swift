// Metrics of the agent itself: what it is, what it takes, and whether it is in time.

extension Metrics {
  static let ofAgent: [Definition] = [
    Definition("baton_build_info", .gauge, "The agent's version.", labels: ["version"]) {
      [.init($0.status.version, value: true)]
    },
    Definition(
      "baton_configuration_info",
      .gauge,
      "The fingerprint of the configuration, and the node's name in it.",
      labels: ["node", "fingerprint"]
    ) { [.init($0.status.node, $0.status.configuration, value: true)] },
    Definition(
      "baton_configuration_unapplied",
      .gauge,
      "Whether the configuration or key file on disk is not in force, for each cause.",
      labels: ["cause"]
    ) { stats in
      UnappliedFile.Cause.allCases.filter { $0 != .unknown }.map {
        .init($0.rawValue, value: stats.status.unappliedFile?.cause == $0)
      }
    },
    Definition("baton_start_timestamp_seconds", .gauge, "Start time of the agent, in seconds since the epoch.") {
      [.init(value: $0.status.time.inSeconds - Double($0.status.uptimeMilliseconds) / 1_000)]
    },
    Definition("baton_resident_memory_bytes", .gauge, "Resident memory of the agent.") {
      [.init(value: Double($0.residentBytes))]
    },
    Definition("baton_cpu_seconds_total", .counter, "CPU time used by the agent.") {
      [.init(value: $0.processorSeconds)]
    },
    Definition("baton_realtime", .gauge, "Whether real-time scheduling and locked memory were granted.") {
      [.init(value: $0.status.realtime)]
    },
    Definition("baton_maintenance", .gauge, "Whether the node is in maintenance.") {
      [.init(value: $0.status.maintenance.on)]
    },
    Definition("baton_heartbeat_interval_seconds", .gauge, "The time between two heartbeats.") {
      [.init(value: $0.status.intervalMilliseconds / 1_000)]
    },
    Definition("baton_heartbeat_timeout_seconds", .gauge, "How long this node may be silent before its groups move.") {
      [.init(value: Double($0.status.timeout.milliseconds) / 1_000)]
    },
    Definition(
      "baton_heartbeat_timeout_lengthened",
      .gauge,
      "Whether a stall has lengthened the timeout, for each cause.",
      labels: ["cause"]
    ) { stats in
      TimeoutReport.CauseKind.allCases.filter { $0 != .unknown }.map {
        .init($0.rawValue, value: stats.status.timeout.causeKind == $0)
      }
    },
    Definition("baton_loop_lateness_seconds", .histogram, "How late the timers of the heartbeat loop fired.") {
      [.init(spans: .init($0.lateness))]
    },
    Definition("baton_lapses_total", .counter, "Late wake-ups of the agent, by more than one heartbeat interval.") {
      [.init(value: UInt64($0.status.lease.timesLate))]
    },
    Definition("baton_journal_lost_total", .counter, "Events that could not be written to disk.") {
      [.init(value: $0.status.journal.lost)]
    },
    Definition(
      "baton_heartbeats_refused_total",
      .counter,
      "Datagrams that were refused, by cause.",
      labels: ["cause"]
    ) { $0.status.rejectedDatagrams.sorted { $0.key < $1.key }.map { .init($0.key, value: $0.value) } },
  ]

  static let ofLease: [Definition] = [
    Definition(
      "baton_lease_remaining_seconds",
      .gauge,
      "Time until the lease expires unless renewed. Absent while the node holds no VIP."
    ) { $0.status.lease.remainingMilliseconds.map { [.init(value: $0 / 1_000)] } ?? [] },
    Definition("baton_gate_wanted", .gauge, "Whether the lease gate (self-fencing in nf_tables) is configured.") {
      $0.fencing.map { [.init(value: $0.gate != .off)] } ?? []
    },
    Definition("baton_gate_present", .gauge, "Whether the lease gate is installed in the kernel.") {
      $0.fencing.map { [.init(value: $0.gate == .on)] } ?? []
    },
    Definition("baton_guardian_present", .gauge, "Whether the guardian (the agent's watchdog process) is running.") {
      $0.fencing.map { [.init(value: $0.guardian != nil)] } ?? []
    },
  ]
}

extension StatsReport {
  /// Nil on a witness, which has neither gate nor guardian, and misses neither.
  fileprivate var fencing: LeaseReport? { status.isOfWitness ? nil : status.lease }
}
