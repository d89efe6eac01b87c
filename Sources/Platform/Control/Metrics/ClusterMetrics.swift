// Metrics of what the nodes say of themselves, so that one node's metrics cover the cluster.

extension Metrics {
  static let ofCluster: [Definition] = [
    Definition("baton_peer_witness", .gauge, "Whether the peer is a witness.", labels: ["peer"]) {
      $0.peers { .init($0.name, value: $0.role == .witness) }
    },
    Definition(
      "baton_peer_hears_this_node",
      .gauge,
      "Whether the peer receives this node's heartbeats. Absent while none of its own arrive.",
      labels: ["peer"]
    ) {
      $0.peers { peer in peer.hearsUs.map { .init(peer.name, value: $0) } }
    },
    Definition(
      "baton_peer_configuration_refused",
      .gauge,
      "Whether the peer has refused its configuration file.",
      labels: ["peer"]
    ) {
      $0.peers { peer in peer.fileRefused.map { .init(peer.name, value: $0) } }
    },
    Definition(
      "baton_peer_maintenance_end_timestamp_seconds",
      .gauge,
      "When the peer's maintenance ends by itself.",
      labels: ["peer"]
    ) {
      $0.peers { peer in peer.maintenanceUntil.map { .init(peer.name, value: $0.inSeconds) } }
    },
    Definition("baton_peer_key_info", .gauge, "Always 1: the peer has the key with this id.", labels: ["peer", "key"]) {
      stats in
      stats.status.nodes.filter { !$0.isHere }.flatMap { peer in
        Set(peer.keyIDs ?? []).sorted().map { .init(peer.name, "\($0)", value: true) }
      }
    },
    Definition(
      "baton_peer_signing_key",
      .gauge,
      "The id of the key with which this node signs for the peer.",
      labels: ["peer"]
    ) {
      $0.peers { peer in peer.signingKeyID.map { .init(peer.name, value: Double($0)) } }
    },
    Definition(
      "baton_peer_group_state",
      .gauge,
      "The peer's state: 0 init, 1 backup, 2 master, 3 fault.",
      labels: ["group", "peer"]
    ) { stats in
      stats.peerParts.compactMap { group, peer in peer.state.map { .init(group, peer.node, value: Double($0.number)) } }
    },
    Definition("baton_peer_group_eligible", .gauge, "Whether the peer may be master.", labels: ["group", "peer"]) {
      stats in
      stats.peerParts.compactMap { group, peer in peer.eligible.map { .init(group, peer.node, value: $0) } }
    },
    Definition(
      "baton_peer_probe_passing",
      .gauge,
      "Whether the probe passes on the peer. Absent while that is not known.",
      labels: ["group", "peer", "probe"]
    ) { stats in
      stats.peerParts.flatMap { group, peer in
        peer.probes.filter { $0.outcome != .unknown }.map {
          .init(group, peer.node, $0.name, value: $0.outcome == .passed)
        }
      }
    },
    Definition(
      "baton_peer_hook_failed",
      .gauge,
      "Always 1: the last run of the hook failed on the peer.",
      labels: ["group", "peer", "hook"]
    ) { stats in
      stats.peerParts.flatMap { group, peer in (peer.failedHooks ?? []).map { .init(group, peer.node, $0, value: true) }
      }
    },
    Definition(
      "baton_hook_failed",
      .gauge,
      "Whether the last run of the hook failed on this node.",
      labels: ["group", "hook"]
    ) { stats in
      stats.status.groups.flatMap { (group: GroupReport) -> [Definition.Sample] in
        let failed: [String] = group.nodes.first { $0.node == stats.status.node }?.failedHooks ?? []
        return (group.hooks ?? []).map { .init(group.name, $0.name, value: failed.contains($0.name)) }
      }
    },
  ]
}

extension StatsReport {
  /// What each other node says of each group, with the group's name.
  fileprivate var peerParts: [(String, GroupNodeReport)] {
    status.groups.flatMap { group in group.nodes.filter { $0.node != status.node }.map { (group.name, $0) } }
  }
}
