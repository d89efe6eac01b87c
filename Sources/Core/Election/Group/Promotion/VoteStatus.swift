// A group's votes, for status output that explains why it has a master or none.

import Base

/// The state of a group's quorum votes, as far as one node knows it.
package struct VoteStatus: Hashable, Sendable {
  /// How many votes a master needs.
  package let majority: Int
  /// Whether the master needs a majority yet. It does not until all voters know that the group uses a quorum.
  package let isInForce: Bool
  /// Whether this node withholds its vote until all other nodes have the same configuration.
  package let isSuspended: Bool
  /// The index of the node to which this node has promised its vote, if any.
  package let promisedTo: Int?
  package let others: [Voter]
  /// The state of etcd's vote; nil if no arbiter is configured.
  package let arbiter: ArbiterAnswer?

  /// The state of this node's request for the arbiter's vote.
  package enum ArbiterAnswer: Hashable, Sendable {
    /// This node has not asked for the arbiter's vote, since it does not need it.
    case notAsked
    case awaited
    case withheld(by: String)
    case granted(until: Instant)
  }

  /// Another node, as a voter.
  package struct Voter: Hashable, Sendable {
    /// The voter's index in the list of nodes.
    package let node: Int
    package let answer: Answer
  }

  /// A voter's latest answer to this node.
  package enum Answer: Hashable, Sendable {
    /// This node has no two-way contact with the voter.
    case silent
    /// The voter does not know that the group uses a quorum.
    case unaware
    /// The voter has promised its vote to another node, or to none.
    case withheld
    /// The voter has promised its vote to this node. The vote counts until `until` unless it is renewed. That is nil if
    /// it has run out, as for a voter that is asked again only when its vote is needed.
    case granted(until: Instant?)
  }
}

extension VoteStatus {
  init(_ voting: Voting, _ peers: PeerTable, _ quorum: QuorumContext, _ context: Context) {
    majority = quorum.majority
    isInForce = voting.activation != .incomplete
    isSuspended = quorum.isSuspended
    promisedTo = voting.promisedTo
    others = peers.indices.filter { $0 != context.here }.map {
      Voter(node: $0, answer: Self.answer(of: $0, peers, quorum, context))
    }
    arbiter = quorum.hasArbiter ? Self.arbiterAnswer(voting, quorum) : nil
  }

  private static func arbiterAnswer(_ voting: Voting, _ quorum: QuorumContext) -> ArbiterAnswer {
    guard let vote = voting.arbiterVote else { return .notAsked }
    if let end = Support(arbiterLease: vote.lease).arbitratedUntil(quorum.arbiterLease) { return .granted(until: end) }
    return vote.holder.map { .withheld(by: $0) } ?? .awaited
  }

  private static func answer(of node: Int, _ peers: PeerTable, _ quorum: QuorumContext, _ context: Context) -> Answer {
    guard context.peers[node].isTwoWay else { return .silent }
    guard let record = peers[node].record, record.votes else { return .unaware }
    guard record.grants, let heardUs = quorum.answered[node] else { return .withheld }
    let end: Instant = heardUs + quorum.voteTiming.timing.heldLease
    return .granted(until: context.now < end ? end : nil)
  }
}
