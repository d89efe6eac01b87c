// A snapshot of a node for reports, metrics, operators and the driver. Only the simulator looks deeper.

import Base

import Heartbeats
import Settings

package struct NodeStatus: Sendable {
  /// The time of the snapshot, on the node's clock.
  package let time: Instant
  /// The configuration in force, and its fingerprint.
  package let settings: ClusterSettings
  package let fingerprint: UInt64
  /// For the index of each outdated node, the name of a node that has replaced its file.
  package let replacedFiles: [Int: String]
  /// The addresses that this node leaves alone because it is outdated.
  package let removedAddresses: [IPAddress]
  package let maintenance: Maintenance
  /// The facts about this host that heartbeats report to the peers.
  package let host: HostFacts
  /// When the lease ends; nil when nothing is held.
  package let leaseEnds: Instant?
  package let timeout: TimeoutStatus
  package let addressLifetime: AddressLifetime
  /// The deadline of the shutdown in progress; nil unless the agent is stopping.
  package let stopDeadline: Instant?
  /// How often the agent was late by more than an interval.
  package let timesLate: Int
  /// Heartbeats that were authentic and changed nothing.
  package let rejected: Node.Rejections
  package let sessions: [PeerSession]
  /// The groups, in the order of the configuration.
  package let groups: [GroupStatus]
  /// The links that this node checks, because heartbeats can bypass them.
  package let links: [LinkStatus]
  package let disagreements: [Disagreement]
  /// The peer that may be using another etcd cluster, so that the arbiter cannot replace a node's vote; nil if there is
  /// none.
  package let arbiterDispute: ArbiterDispute?

  /// Returns the session with the node at the given index; nil for this node's own index.
  package func session(with node: Int) -> PeerSession? { sessions.first { $0.node == node } }
  /// Whether any group is moving to or from this node.
  package var isMoving: Bool { groups.contains(where: \.isMoving) }
}

extension Node {
  package func status(at now: Instant) -> NodeStatus {
    let context = context(at: now)
    return NodeStatus(
      time: now,
      settings: settings,
      fingerprint: settingsIndex.fingerprint,
      replacedFiles: replacedFiles,
      removedAddresses: files.history.outdated?.removed(from: reconciliation.file) ?? [],
      maintenance: maintenance,
      host: host,
      leaseEnds: lease.isRunning ? lease.ends : nil,
      timeout: timeout,
      addressLifetime: addressLifetime,
      stopDeadline: stopDeadline,
      timesLate: health.timesLate,
      rejected: rejected,
      sessions: sessions,
      groups: groups.map { $0.status(context) },
      links: linkStatuses(at: now),
      disagreements: reconciliation.disagreements,
      arbiterDispute: arbiterDispute
    )
  }

  /// Returns a group's status on this node; nil if the group is not configured.
  package func status(of group: WireID, at now: Instant) -> GroupStatus? {
    index(of: group).map { groups[$0].status(context(at: now)) }
  }
}
