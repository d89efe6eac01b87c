// A witness is needed only when its vote is, so its sessions have rare heartbeats. Docs/Design/Quorum.md#witness

import Settings

extension ClusterSettings {
  /// Whether this node and the given peer exchange heartbeats only rarely, because one of them serves no group.
  func isOnDemand(with node: Int) -> Bool { !serves(here) || !serves(node) }

  /// Whether a node takes part in any group.
  package func serves(_ node: Int) -> Bool { groups.contains { $0.priorities[node] != nil } }
}
