// Metrics of the other nodes, and of the paths to them.

extension Metrics {
  static let ofPeers: [Definition] = [
    Definition("baton_peer_alive", .gauge, "Whether the peer is considered alive.", labels: ["peer"]) {
      $0.peers { .init($0.name, value: $0.state == .alive || $0.state == .suspect) }
    },
    Definition(
      "baton_peer_last_heard_timestamp_seconds",
      .gauge,
      "Time of the last heartbeat from the peer.",
      labels: ["peer"]
    ) { stats in
      stats.peers { peer in
        peer.lastHeardMilliseconds.map { .init(peer.name, value: stats.status.time.inSeconds - Double($0) / 1_000) }
      }
    },
    Definition(
      "baton_peer_configuration_matches",
      .gauge,
      "Whether the peer's configuration has the same fingerprint and safety.",
      labels: ["peer"]
    ) { $0.peers { peer in peer.configurationMatches.map { .init(peer.name, value: $0) } } },
    Definition("baton_peer_maintenance", .gauge, "Whether the peer is in maintenance.", labels: ["peer"]) {
      $0.peers { .init($0.name, value: $0.maintenance) }
    },
    Definition(
      "baton_peer_answered_suspicions_total",
      .counter,
      "False suspicions: the peer was suspected dead, and then answered.",
      labels: ["peer"]
    ) { $0.peers.map { .init($0.node, value: $0.answeredSuspicions) } },
    Definition(
      "baton_peer_longest_silence_ratio",
      .gauge,
      "The longest silence of the last 5 to 10 minutes that ended with an answer, as a share of the detection time.",
      labels: ["peer"]
    ) { $0.peers.map { .init($0.node, value: $0.longestSilence) } },
    Definition("baton_path_up", .gauge, "Whether heartbeats arrive on the path.", labels: ["peer", "path"]) {
      $0.paths { .init($0, $1, value: $2.state == .up) }
    },
    Definition(
      "baton_path_round_trip_seconds",
      .gauge,
      "The smoothed round-trip time.",
      labels: ["peer", "path"]
    ) {
      $0.paths { peer, path, report in
        report.roundTripMicroseconds.map { .init(peer, path, value: Double($0) / 1_000_000) }
      }
    },
    Definition(
      "baton_path_inward_loss_ratio",
      .gauge,
      "The share of the peer's last 128 heartbeats that did not arrive here.",
      labels: ["peer", "path"]
    ) { $0.paths { peer, path, report in report.lossInPercent.map { .init(peer, path, value: $0 / 100) } } },
    Definition(
      "baton_path_outward_loss_ratio",
      .gauge,
      "The share of this node's heartbeats that the peer missed.",
      labels: ["peer", "path"]
    ) { $0.paths { peer, path, report in report.lossOutPercent.map { .init(peer, path, value: $0 / 100) } } },
    Definition(
      "baton_heartbeats_sent_total",
      .counter,
      "Datagrams sent on the path.",
      labels: ["peer", "path"]
    ) { $0.paths { .init($0, $1, value: $2.sent) } },
    Definition(
      "baton_heartbeats_received_total",
      .counter,
      "Datagrams received on the path and accepted, since the peer's agent started.",
      labels: ["peer", "path"]
    ) { $0.paths { .init($0, $1, value: $2.received) } },
  ]
}

extension StatsReport {
  /// A sample of each other node that has one.
  func peers(_ sample: (NodeReport) -> Metrics.Definition.Sample?) -> [Metrics.Definition.Sample] {
    status.nodes.filter { !$0.isHere }.compactMap(sample)
  }

  /// A sample of each path that has one, from the names of the peer and the path.
  fileprivate func paths(
    _ sample: (String, String, PathReport) -> Metrics.Definition.Sample?
  ) -> [Metrics.Definition.Sample] {
    status.nodes.flatMap { node in node.paths.compactMap { sample(node.name, "\($0.index)", $0) } }
  }
}
