// What a node remembers of its database's promotions, also across restarts of the agent and the host.

import Base
import Health
import Heartbeats

/// The past of one group's database server on this node. The state file keeps it.
package struct RoleMemory: Hashable, Codable, Sendable {
  /// The server's latest answer.
  package var last: RoleEvidence?
  /// See `RoleRecord.tenure`.
  package var tenure: UInt32?
  package var isForced = false
  /// The other nodes' tenures, by node name, as they were known at the latest answer. A promotion that the next answer
  /// shows came after them.
  package var known: [String: UInt32] = [:]
  /// The other nodes' tenures that preceded the present tenure.
  package var superseded: [String: UInt32] = [:]
  /// The node whose server was promoted later.
  package var supersededBy: String?
  /// Whether this node has been master in the present tenure.
  package var hasServed = false
  /// Whether a restart, and no decision, gave the server its present role: a replica's as primary, or that of a primary
  /// with writes of its own as replica.
  package var isRoleByRestart = false
  /// Whether the server was a primary when this node first saw it, and has not had the VIPs since.
  package var isUnproven: Bool = false
  /// Redis' history before the last restart in the present tenure.
  var formerHistory: RoleEvidence.History?

  package init() {}

  /// Takes an answer of the server. Whether it shows a promotion.
  ///
  /// - Parameters:
  ///   - evidence: Nil for a server that is primary and says no more.
  ///   - fresh: A number for a new tenure.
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

  /// Takes what another node says. Only a replica ends a tenure: a node that has just started does not name it yet.
  mutating func hear(_ record: RoleRecord, from node: String) {
    if record.tenure != nil || record.role == .replica { known[node] = record.tenure }
  }

  /// Begins a tenure after all that are known.
  mutating func begin(_ fresh: UInt32, isForced: Bool) {
    (tenure, self.isForced, superseded, supersededBy) = (fresh, isForced, known, nil)
    (hasServed, isRoleByRestart, isUnproven, formerHistory) = (false, false, false, nil)
  }
}
