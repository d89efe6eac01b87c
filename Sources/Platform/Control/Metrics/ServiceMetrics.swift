// Metrics of probes and hooks.

extension Metrics {
  static let ofServices: [Definition] = [
    Definition(
      "baton_probe_passing",
      .gauge,
      "Whether the probe passes. Absent before the first result.",
      labels: ["group", "probe"]
    ) { $0.probes { $0.verdict == .unknown ? nil : $0.verdict == .passing ? 1 : 0 } },
    Definition(
      "baton_probe_duration_seconds",
      .gauge,
      "How long the probe's last attempt took, if it passed.",
      labels: ["group", "probe"]
    ) { $0.probes { $0.latencyMicroseconds.map { Double($0) / 1_000_000 } } },
    Definition(
      "baton_probe_warning",
      .gauge,
      "Whether the probe has a warning, such as an expiring certificate.",
      labels: ["group", "probe"]
    ) { $0.probes { $0.warning == nil ? 0 : 1 } },
    Definition(
      "baton_probe_full",
      .gauge,
      "Whether the service turns the probe away because it is full.",
      labels: ["group", "probe"]
    ) { $0.probes { $0.full ? 1 : 0 } },
    Definition(
      "baton_probe_attempts_total",
      .counter,
      "Completed attempts of the probe.",
      labels: ["group", "probe"]
    ) { $0.probes.map { .init($0.group, $0.probe, value: $0.attempts) } },
    Definition(
      "baton_probe_failures_total",
      .counter,
      "Failed attempts of the probe.",
      labels: ["group", "probe"]
    ) { $0.probes.map { .init($0.group, $0.probe, value: $0.failures) } },
    Definition(
      "baton_hook_runs_total",
      .counter,
      "Completed runs of the hook, including timeouts.",
      labels: ["group", "hook"]
    ) { $0.hooks.map { .init($0.group, $0.hook, value: $0.runs) } },
    Definition(
      "baton_hook_failures_total",
      .counter,
      "Failed runs of the hook.",
      labels: ["group", "hook"]
    ) { $0.hooks.map { .init($0.group, $0.hook, value: $0.failures) } },
    Definition(
      "baton_hook_duration_seconds",
      .gauge,
      "How long the hook's last run took.",
      labels: ["group", "hook"]
    ) { stats in
      stats.status.groups.flatMap { group in
        (group.hooks ?? []).compactMap { hook in
          hook.last.map { .init(group.name, hook.name, value: Double($0.tookMilliseconds) / 1_000) }
        }
      }
    },
  ]
}

extension StatsReport {
  /// A sample of each probe that has a value.
  fileprivate func probes(_ value: (ProbeReport) -> Double?) -> [Metrics.Definition.Sample] {
    status.groups.flatMap { group in
      group.probes.compactMap { probe in value(probe).map { .init(group.name, probe.name, value: $0) } }
    }
  }
}
