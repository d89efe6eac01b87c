// A witness is needed only when its vote is, so its sessions have rare heartbeats. Docs/Design/Quorum.md#witness

import Settings

extension ClusterSettings {
  /// Whether heartbeats between this node and another are rare until needed: one of the two serves nothing.
  func isOnDemand(with node: Int) -> Bool { !serves(here) || !serves(node) }

  /// Whether a node takes part in any group.
  package func serves(_ node: Int) -> Bool { groups.contains { $0.priorities[node] != nil } }
}
