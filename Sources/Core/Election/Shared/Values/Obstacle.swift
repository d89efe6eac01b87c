// The reasons why a node does not take a group that has no master.

import Base

/// The reason why this node cannot serve now. A `Reason`, by contrast, explains its last change of state.
package enum Obstacle: Hashable, Sendable {
  /// This peer hears a master that this node does not hear.
  case masterHeard(by: String)
  case noMajority(reachable: Int, nodes: Int, needed: Int)
  /// A majority needs the arbiter, whose vote is unavailable.
  case noArbiter
  /// This node abstains until all nodes have the same list of voters, and there is no majority without it.
  case abstaining
  case ineligible(Ineligibility)
  /// This node is outdated, and the newer file has none of the group's VIPs.
  case removed(on: String)
  /// The node listens for a master, as it does after a start or after a link has returned.
  case listening
  case takeover(TakeoverObstacle)
  /// `before-promote` is running.
  case promotionHook
  /// The node waits for votes, for the result of a ping, or for a timer of the election.
  case election
}

/// The reason why a candidate does not take over yet.
package enum TakeoverObstacle: Hashable, Sendable {
  /// The last master has the clients' connections, and goes before every rank.
  case lastMaster(until: Instant)
  /// A node that is draining the group still has connections, so only the last master goes before it.
  case drainer
  /// The rank delay is still running, or the peers have not had time to hear that this node is a candidate.
  case turn(at: Instant)
  /// A live node has not reported since this one became a candidate, and may be master by now.
  case missingReport
  /// Another node has claimed the group first, or ranks higher and claims it too.
  case rivalClaim
}
