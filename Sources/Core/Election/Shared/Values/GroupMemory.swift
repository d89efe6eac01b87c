// What an agent stores of a group, for the agent that follows it.

import Heartbeats

/// The manual handover by which this node has a group.
package struct LastingHandover: Hashable, Codable, Sendable {
  /// The term in which it got the group.
  package let term: UInt64
  /// A hash of the nodes' priorities at that time.
  package let priorities: UInt64

  package init(term: UInt64, priorities: UInt64) { (self.term, self.priorities) = (term, priorities) }
}

/// How a node has a group, or had it until its mastership was interrupted.
package enum Incumbency: String, Hashable, Codable, Sendable {
  case serving
  /// Although it is unhealthy.
  case keeping
}

/// One group's share of the state file.
struct GroupMemory {
  /// The last term in which this node was master; 0 if it never was.
  let masterTerm: UInt64
  let handover: LastingHandover?
  let incumbency: Incumbency?
  let role: RoleMemory?
  let handoverOnly: HandoverOnlyRecord?
  /// Whether the previous agent was killed in this boot, so that its connections may still be open.
  let wasKilled: Bool
}
