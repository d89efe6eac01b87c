// The facts about a group that survive a restart of the agent.

import Heartbeats

/// A record that this node became master by a manual handover, which suspends failback.
package struct LastingHandover: Hashable, Codable, Sendable {
  /// The term in which this node received the group.
  package let term: UInt64
  /// A hash of the nodes' priorities at the time of the handover.
  package let priorities: UInt64

  package init(term: UInt64, priorities: UInt64) { (self.term, self.priorities) = (term, priorities) }
}

/// How this node serves a group as master, or served it until a stall, crash or lost link interrupted it.
package enum Incumbency: String, Hashable, Codable, Sendable {
  case serving
  /// The node keeps the group although it is unhealthy.
  case keeping
}

/// One group's entries in the state file.
struct GroupMemory {
  /// The last term in which this node was master; 0 if it never was.
  let masterTerm: UInt64
  let handover: LastingHandover?
  let incumbency: Incumbency?
  let role: RoleMemory?
  let handoverOnly: HandoverOnlyRecord?
  /// The names of the probes whose failure all nodes shared.
  let sharedFailures: [String]
  /// Whether the previous agent was killed in this boot, so that its connections may still be open.
  let wasKilled: Bool
}
