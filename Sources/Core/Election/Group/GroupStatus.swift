// A snapshot of one group for reports, metrics and operators.

import Base
import Health
import Heartbeats
import Settings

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
  package let handoverOnly: HandoverOnlyStatus?
  /// Whose databases are primary; nil unless the group follows one.
  package let primaries: PrimaryConflict?
  package let health: GroupHealth
  /// How the voters stand; nil where no master needs them.
  package let votes: VoteStatus?
  /// What each node says of the group, by its position; nil for one that is silent or says nothing of it.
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
