// The facts about a group that survive a restart of the agent.

import Base
import Heartbeats

/// A group's owner, which is its last final master, and this node's last mastership.
package struct OwnerRecord: Hashable, Codable, Sendable {
  package enum Owner: Hashable, Codable, Sendable {
    case here
    case peer(WireID)

    package var peer: WireID? { if case .peer(let id) = self { id } else { nil } }
  }

  package enum Service: String, Hashable, Codable, Sendable {
    case serving
    /// The node keeps the group although it is unhealthy.
    case keeping
  }

  package struct ManualHandover: Hashable, Codable, Sendable {
    /// The term in which this node received the group.
    package let term: UInt64
    /// A hash of the nodes' priorities at that time.
    package let priorities: UInt64
  }

  /// A manual handover whose master has stopped in order.
  package struct SuspendedHandover: Hashable, Codable, Sendable {
    package let handover: ManualHandover
    package let since: Instant
    /// Whether the operator chose this node although it was `handover-only`.
    package let wasHandoverOnly: Bool

    package init(handover: ManualHandover, since: Instant, wasHandoverOnly: Bool) {
      (self.handover, self.since, self.wasHandoverOnly) = (handover, since, wasHandoverOnly)
    }
  }

  /// Nil while no owner is known.
  package var owner: Owner?
  /// The last term in which this node was master; 0 if it never was.
  package var masterTerm: UInt64 = 0
  /// How this node serves the group, or served it until a hiccup.
  package var service: Service?
  /// The manual handover that has made this node the owner, and suspends failback.
  package var handover: ManualHandover?
  /// The manual handover by which this node gets the group back after a restart.
  package var suspended: SuspendedHandover?
  /// With `run-hooks: when-final`, a hash of the `master` hook and the VIPs. Nil unless the hook has finished and is
  /// still in effect.
  package var masterHook: UInt64?

  package init() {}
}

/// One group's entries in the state file.
struct GroupMemory {
  let owner: OwnerRecord
  let role: RoleMemory?
  let handoverOnly: HandoverOnlyRecord?
  /// The names of the probes whose failure all nodes shared.
  let sharedFailures: [String]
  /// Whether the previous agent was killed in this boot, so that its connections may still be open.
  let wasKilled: Bool
}
