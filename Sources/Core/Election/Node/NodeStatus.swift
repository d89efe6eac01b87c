// A snapshot of a node for reports, metrics, operators and the driver. Only the simulator looks deeper.

import Base
import Health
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

package struct GroupStatus: Sendable {
  package let settings: GroupSettings
  package let state: GroupState
  /// Whether the addresses are here, as far as the node knows.
  package let isHolding: Bool
  /// Whether the group is on its way to another node or from there.
  package let isMoving: Bool
  /// The position of the node that holds the group, as far as is known here.
  package let master: Int?
  /// The router that does, where VRRP has elected one that is no node.
  package let router: IPAddress?
  package let term: UInt64
  /// The priority less the weights of probes; 0 when this node takes no part.
  package let effectivePriority: Int
  /// Why the group is in its state, and since when.
  package let reason: Reason
  package let since: Instant
  /// Why addresses cannot be served here while others can; each reason once, in the order of the configuration.
  package let gaps: [Ineligibility]
  /// Why this node, a backup, would not take the group over now; nil when it would, or is none.
  package let hindrance: Ineligibility?
  /// Hosts outside the cluster that answer for an address of the group.
  package let claims: [AddressConflict]
  /// The positions of the nodes of which one serves the VIPs though it is not heard; empty if none is known to.
  package let unheardMasters: [Int]
  /// The master's VIPs that other nodes' configurations lack, by their positions.
  package let missing: [Int: MissingAddresses]
  /// The VIPs of this node's configuration that the master's lacks, so that no node serves them.
  package let unserved: AddressSpans
  /// The positions of the nodes that would preempt but for a manual handover.
  package let heldFailbacks: [Int]
  /// While the master has the group by a manual handover, the position of the node to which a handover ends that.
  package let handoverEndsAt: Int?
  /// This node's drain, until its VIPs are removed; nil when there is none.
  package let drain: DrainStatus?
  /// The names of the nodes that this one forwards to.
  package let forwardsTo: [String]
  /// The VIPs that this node has the speaker announce by BGP.
  package let announced: [VirtualAddress]
  /// Whether their AS path is still plain under `outbid: as-path`.
  package let awaitsPrepending: Bool
  /// The move that waits for the operator; nil when none does.
  package let pendingMove: PendingMove?
  /// Nil unless a master's `handover-only` list is in force.
  package let manual: ManualStatus?
  /// Whose databases are primary; nil unless the group follows one.
  package let primaries: PrimaryConflict?
  package let health: GroupHealth
  /// How the voters stand; nil where no master needs them.
  package let votes: VoteStatus?
  /// What each node says of the group, by its position; nil for one that is silent or says nothing of it.
  package let records: [GroupRecord?]

  /// The positions of the nodes that could hold the group, in the order of `Group.considerTakeover`: the newest drain
  /// first, then by `Rank`. Nodes that wait for the operator come last.
  package func ranking(of nodes: [NodeSettings]) -> [Int] {
    records.indices.compactMap { node -> (node: Int, order: (UInt64, Int, Rank))? in
      guard let record = records[node], let address = nodes[node].addresses.first else { return nil }
      let drain: UInt64? = record.state == .master ? nil : record.drain?.term
      guard record.isEligible || record.awaitsOperator || drain != nil else { return nil }
      return (node, (drain ?? 0, record.isEligible ? 1 : 0, Rank(record, address: address)))
    }.sorted { $0.order > $1.order }.map(\.node)
  }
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
