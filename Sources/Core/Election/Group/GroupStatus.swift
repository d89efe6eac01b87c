// A snapshot of one group for reports, metrics and operators.

import Base
import Health
import Heartbeats
import Settings

package struct GroupStatus: Sendable {
  package let settings: GroupSettings
  package let state: GroupState
  /// Whether the VIPs are configured on this host, as far as the agent knows.
  package let isHolding: Bool
  /// Whether the group is being moved to or from this node.
  package let isMoving: Bool
  /// The index of the node that is master, as far as this node knows.
  package let master: Int?
  /// The address of the VRRP master, if that is a router outside the cluster.
  package let router: IPAddress?
  package let term: UInt64
  /// The priority less the weights of probes; 0 when this node takes no part.
  package let effectivePriority: Int
  /// Why the group is in its state, and since when.
  package let reason: Reason
  package let since: Instant
  /// Why this host cannot serve some of the VIPs, if it can serve others. Each cause appears once, in configuration
  /// order.
  package let gaps: [Ineligibility]
  /// Why this backup would not take over. Nil if it would, or if the node is not a backup.
  package let hindrance: Ineligibility?
  /// The obstacles to a takeover by this node. Empty while a host is known to serve it.
  package let obstacles: [Obstacle]
  /// Hosts outside the cluster that answer for an address of the group.
  package let claims: [AddressConflict]
  /// The indices of the unheard nodes, one of which is serving the VIPs. Empty if no unheard master is known.
  package let unheardMasters: [Int]
  /// The MAC address of the unknown host to which this node leaves the VIPs, since it has heard no peer yet.
  package let unknownHolder: HardwareAddress?
  /// The master's VIPs that other nodes' configurations lack, by node index.
  package let missing: [Int: MissingAddresses]
  /// The VIPs of this node's configuration that the master's lacks, so that no node serves them.
  package let unserved: AddressSpans
  /// The indices of the nodes that would preempt if a manual handover had not suspended failback.
  package let heldFailbacks: [Int]
  /// The index of the node to which a handover would enable failback again. Nil unless the master got the group by a
  /// manual handover.
  package let handoverEndsAt: Int?
  /// This node's drain, until its VIPs are removed; nil when there is none.
  package let drain: DrainStatus?
  /// The names of the draining nodes to which this node forwards packets.
  package let forwardsTo: [String]
  /// The VIPs that this node has the speaker announce by BGP.
  package let announced: [VirtualAddress]
  /// Whether the AS path of the announced routes has yet to be prepended under `outbid: as-path`.
  package let awaitsPrepending: Bool
  /// The move that waits for the operator; nil when none does.
  package let pendingMove: PendingMove?
  /// Nil unless a master's `handover-only` list is in force.
  package let handoverOnly: HandoverOnlyStatus?
  /// Which nodes' databases are primary. Nil unless the group follows a primary database.
  package let primaries: PrimaryConflict?
  package let health: GroupHealth
  /// Why the latest failures of some probes do not move the group, by the name of the probe.
  package let excuses: [String: Excuse]
  /// The probes that find their service full, whether or not that excuses them.
  package let fullProbes: Set<String>
  /// The failures that follow the VIP.
  package let patterns: [FailurePattern]
  /// The state of the quorum votes. Nil if the group needs no quorum.
  package let votes: VoteStatus?
  /// Each node's report on the group, by node index. Nil for a node that is silent or does not report the group.
  package let records: [GroupRecord?]

  /// The positions of the nodes that could hold the group, in the order of a takeover: the newest drain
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
