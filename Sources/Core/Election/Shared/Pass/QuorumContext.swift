// What a node tells its groups of the voters, for one turn.

import Base

package struct QuorumContext: Hashable, Sendable {
  /// How many votes are a majority, this node's own included.
  package let majority: Int
  /// This node makes no promise, since its file may have other voters than the others'.
  let isSuspended: Bool
  /// A voter that has just begun may have forgotten a promise, and makes none before all of those have ended.
  package let muteUntil: Instant
  /// When this node sent the last heartbeat that each other one has answered as a voter, by its position.
  package let answered: [Instant?]
  /// When each peer's lease ends at the latest, by its position; nil before it was heard.
  package let leaseEnds: [Instant?]
  let voteTiming: VoteTiming
  /// Nil while this node holds no group under a quorum lease.
  let quorumLeaseEnds: Instant?
  /// How many votes an arbiter outside of the cluster has, and what those count under.
  let arbiterVotes: Int
  let arbiterLease: ArbiterLease?
  /// Whether there is one, even if it has no vote now.
  let hasArbiter: Bool

  /// How long the arbiter's vote must still count for a group to be taken by it: it is renewed every half second.
  static let arbiterMargin: Duration = .milliseconds(500)

  /// Whether the voters that are heard would be a majority.
  func hearsMajority(_ context: Context) -> Bool {
    context.peers.count { $0.isTwoWay } + (isSuspended ? 0 : 1) + arbiterVotes >= majority
  }

  /// Whether every majority needs the arbiter, and it is not reached.
  func lacksArbiter(_ context: Context) -> Bool {
    majority > context.peers.count && arbiterLease.map { $0.ends <= context.now + Self.arbiterMargin } ?? true
  }
}

/// The lease that covers all of the arbiter's grants.
struct ArbiterLease: Hashable, Codable, Sendable {
  let id: UInt64
  /// By this node's clock, which may be slow.
  let ends: Instant
}
