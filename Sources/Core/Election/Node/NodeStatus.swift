// A snapshot of a node for reports, metrics, operators and the driver. Only the simulator looks deeper.

import Base

import Heartbeats
import Settings

package struct NodeStatus: Sendable {
  /// When, by the node's clock.
  package let time: Instant
  /// The configuration in force, and its fingerprint.
  package let settings: ClusterSettings
  package let fingerprint: UInt64
  package let maintenance: Maintenance
  /// What the peers are told of this host.
  package let host: HostFacts
  /// When the lease ends; nil when nothing is held.
  package let leaseEnds: Instant?
  package let timeout: TimeoutStatus
  package let addressLifetime: AddressLifetime
  /// When a stop is over at the latest; nil unless the agent is stopping.
  package let stopDeadline: Instant?
  /// How often the agent was late by more than an interval.
  package let timesLate: Int
  /// Heartbeats that were authentic and changed nothing.
  package let rejected: Node.Rejections
  package let sessions: [PeerSession]
  /// The groups, in the order of the configuration.
  package let groups: [GroupStatus]
  package let disagreements: [Disagreement]
  /// Why the arbiter's vote does not stand in for a node's; nil when it does.
  package let arbiterDispute: ArbiterDispute?

  /// The session with a node, by its position; nil for this one.
  package func session(with node: Int) -> PeerSession? { sessions.first { $0.node == node } }
  /// Whether any group is on its way to another node or from there.
  package var isMoving: Bool { groups.contains(where: \.isMoving) }
}

extension Node {
  package func status(at now: Instant) -> NodeStatus {
    let context = context(at: now)
    return NodeStatus(
      time: now,
      settings: settings,
      fingerprint: settingsIndex.fingerprint,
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
      disagreements: reconciliation.disagreements,
      arbiterDispute: arbiterDispute
    )
  }

  /// How a group stands here; nil when it is not configured (any more).
  package func status(of group: WireID, at now: Instant) -> GroupStatus? {
    index(of: group).map { groups[$0].status(context(at: now)) }
  }
}
