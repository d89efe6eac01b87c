// The fingerprint does not tell `safety: available` from a default quorum, and must stay as released peers compute it.
// Each group's record says whether its sender votes, so the difference is read from there.

import Election
import Heartbeats
import Settings

extension GroupStatus {
  /// Whether a live node runs this group with another `safety`.
  func differsInSafety(from node: Int) -> Bool {
    guard let record = records[node] else { return false }
    return record.votes != (settings.safety == .quorum)
  }

  /// The warning for a node that lacks the others' quorum. The others report its missing vote.
  func missingQuorum(in cluster: ClusterSettings) -> [String] {
    guard settings.safety == .available else { return [] }
    let names: [String] = cluster.peers.filter { differsInSafety(from: $0) }.map { cluster.nodes[$0].name }
    guard !names.isEmpty else { return [] }
    return [
      "`safety` is `available` on \(cluster.node.name) but `quorum` on \(names.joined(separator: " and ")), "
        + "so a network partition can cause split brain; give all nodes one file with `baton apply`"
    ]
  }
}
