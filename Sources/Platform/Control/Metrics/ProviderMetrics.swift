// Metrics of groups with a provider: the cloud's view, and how its API answers.

extension Metrics {
  static let ofProviders: [Definition] = [
    ofProvider(
      "baton_provider_in_place",
      .gauge,
      "Whether the cloud last said that it points at this node. Only on the master."
    ) { $0.view == .here ? 1 : $0.moving ? 0 : nil },
    ofProvider(
      "baton_provider_credentials_good",
      .gauge,
      "Whether the cloud accepts this node's credentials. Absent while that is unknown."
    ) { $0.credentials == .unknown ? nil : $0.credentials == .good ? 1 : 0 },
    ofProvider("baton_provider_failing", .gauge, "Whether a run of the provider has failed and is being retried.") {
      $0.failure == nil ? 0 : 1
    },
    ofProvider("baton_provider_moves_total", .counter, "How often the cloud has followed a promotion of this node.") {
      Double($0.moves)
    },
    ofProvider(
      "baton_provider_repairs_total",
      .counter,
      "How often this master has found the cloud pointing elsewhere and moved it back."
    ) { Double($0.repairs) },
    ofProvider("baton_provider_failures_total", .counter, "Failed runs of the provider.") { Double($0.failures) },
    ofProvider("baton_provider_throttled_total", .counter, "Runs of the provider that the API has throttled.") {
      Double($0.throttled)
    },
    ofProvider(
      "baton_provider_move_duration_seconds",
      .gauge,
      "How long the last move or repair took, retries included."
    ) { $0.lastMoveMilliseconds.map { Double($0) / 1_000 } },
  ]

  /// A metric with one series for each group whose provider runs on this node.
  private static func ofProvider(
    _ name: String,
    _ kind: Definition.Kind,
    _ help: String,
    _ value: @escaping @Sendable (ProviderReport) -> Double?
  ) -> Definition {
    Definition(name, kind, help, labels: ["group"]) { stats in
      stats.status.groups.compactMap { group in
        group.priority > 0 ? group.provider.flatMap(value).map { .init(group.name, value: $0) } : nil
      }
    }
  }
}
