// What a node remembers of its database's promotions, also across restarts of the agent and the host.

import Base
import Health
import Heartbeats

/// The promotion history of a group's database server on this node. It is saved in the state file.
package struct RoleMemory: Hashable, Codable, Sendable {
  /// The server's latest reply to the role probe.
  package var last: RoleEvidence?
  /// Identifies the server's current period as primary. See `RoleRecord.tenure`.
  package var tenure: UInt32?
  package var isForced = false
  /// The other nodes' tenures (periods as primary) by node name, as known at the server's latest reply. If the next
  /// reply shows a promotion, that promotion is later than all of them.
  package var known: [String: UInt32] = [:]
  /// The other nodes' tenures (periods as primary) that began before this server's current one, by node name.
  package var superseded: [String: UInt32] = [:]
  /// The node whose server was promoted later.
  package var supersededBy: String?
  /// Whether this node has been master since its database last became primary.
  package var hasServed = false
  /// Whether the server changed its role through a restart, not by anyone's decision: a replica came back as primary,
  /// or a primary with writes of its own came back as replica.
  package var isRoleByRestart = false
  /// Whether the server was a primary when this node first saw it, and has not had the VIPs since.
  package var isUnproven: Bool = false
  /// The listening process that last passed each `role: primary` probe, by probe name. See `ProbeResult.listener`.
  package var listeners: [String: UInt64] = [:]
  /// The replication history that Redis reported before its last restart as primary.
  var formerHistory: RoleEvidence.History?

  package init() {}

  /// Records the server's reply to a role probe, and returns whether the reply shows a promotion.
  ///
  /// - Parameters:
  ///   - evidence: Nil if the server only says that it is primary.
  ///   - fresh: The number to use if a new tenure begins.
  mutating func note(_ evidence: RoleEvidence?, fresh: UInt32) -> Bool {
    let earlier: RoleEvidence? = last
    let isPromotion: Bool = earlier.map { evidence?.isPromotion(after: $0) ?? false } ?? false
    last = evidence ?? last
    if let evidence, evidence.role != .primary {
      if let earlier, earlier.role == .primary {
        isRoleByRestart = evidence.keepsOwnWrites && !evidence.isSameInstance(as: earlier)
      }
      (tenure, isForced, superseded, supersededBy) = (nil, false, [:], nil)
      (hasServed, isUnproven, formerHistory) = (false, false, nil)
    } else if isPromotion {
      begin(fresh, isForced: false)
    } else if tenure == nil {
      // A probe without evidence cannot tell a replica from a failure, so its first success may be a promotion.
      (tenure, isRoleByRestart, isUnproven) = (fresh, earlier?.role == .replica, earlier == nil && evidence != nil)
    } else if let history = earlier?.history, history != last?.history {
      formerHistory = history
    }
    return isPromotion
  }

  /// Remembers the process that passes a probe, and forgets it once it has ended or has stated why it does not pass.
  mutating func noteListener(of result: ProbeResult, probe: String) {
    if result.outcome.isSuccess {
      listeners[probe] = result.listener
    } else if result.outcome.deniesRole || result.evidence != nil {
      listeners[probe] = nil
    }
  }

  /// Records a peer's tenure (period as primary). A record without a tenure ends the known one only if it says replica,
  /// because a node that has just started does not report its tenure yet.
  mutating func hear(_ record: RoleRecord, from node: String) {
    if record.tenure != nil || record.role == .replica { known[node] = record.tenure }
  }

  /// Begins a new tenure (period as primary) that supersedes all known tenures of other nodes.
  mutating func begin(_ fresh: UInt32, isForced: Bool) {
    (tenure, self.isForced, superseded, supersededBy) = (fresh, isForced, known, nil)
    (hasServed, isRoleByRestart, isUnproven, formerHistory) = (false, false, false, nil)
  }
}
