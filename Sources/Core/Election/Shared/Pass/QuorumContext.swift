// A snapshot of the quorum state, which the node passes to its groups with each input.

import Base

package struct QuorumContext: Hashable, Sendable {
  /// How many votes are a majority, this node's own included.
  package let majority: Int
  /// Whether this node abstains from voting, because its configuration may list other voters than its peers' does.
  let isSuspended: Bool
  /// The time until which this node grants no vote after a start, since a vote that it has forgotten may still be
  /// binding.
  package let muteUntil: Instant
  /// For each peer, by node index: when this node sent the latest heartbeat that the peer acknowledged as a voter.
  package let answered: [Instant?]
  /// The latest possible end of each peer's lease, by node index. Nil for a peer that has not been heard yet.
  package let leaseEnds: [Instant?]
  let voteTiming: VoteTiming
  /// Nil while this node holds no group under a quorum lease.
  let quorumLeaseEnds: Instant?
  /// The number of votes that the arbiter (etcd) has. They count while `arbiterLease` lasts.
  let arbiterVotes: Int
  let arbiterLease: ArbiterLease?
  /// Whether an arbiter is configured, even if its vote does not count at the moment.
  let hasArbiter: Bool

  /// The time that the arbiter's lease must have left for a takeover to rely on it. It is renewed every half second.
  static let arbiterMargin: Duration = .milliseconds(500)

  /// Whether this node, the peers in two-way contact and the arbiter together have a majority of the votes.
  func hearsMajority(_ context: Context) -> Bool { isMajority(withPeers: context.peers.count { $0.isTwoWay }) }

  func isMajority(withPeers count: Int) -> Bool { count + (isSuspended ? 0 : 1) + arbiterVotes >= majority }

  /// Whether no majority is possible without the arbiter, and the arbiter's lease is missing or about to expire.
  func lacksArbiter(_ context: Context) -> Bool {
    majority > context.peers.count && arbiterLease.map { $0.ends <= context.now + Self.arbiterMargin } ?? true
  }
}

/// The lease that covers all of the arbiter's grants.
struct ArbiterLease: Hashable, Codable, Sendable {
  let id: UInt64
  /// When the lease ends by this node's clock, which may run slow.
  let ends: Instant
}
