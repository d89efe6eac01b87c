// A group's votes, for status output that explains why it has a master or none.

import Base

/// How the voters of a group stand, as far as one node knows.
package struct VoteStatus: Hashable, Sendable {
  /// How many votes a master needs.
  package let majority: Int
  /// Whether it needs them as yet: not before all voters know that they are asked.
  package let isInForce: Bool
  /// Whether this node makes no promise until all others have its configuration.
  package let isSuspended: Bool
  /// The position of the node that this one has promised the group to, if any.
  package let promisedTo: Int?
  package let others: [Voter]
  /// What an arbiter outside of the cluster has said; nil where there is none.
  package let arbiter: ArbiterAnswer?

  /// How this node stands with the arbiter.
  package enum ArbiterAnswer: Hashable, Sendable {
    /// The nodes decide without it.
    case notAsked
    case awaited
    case withheld(by: String)
    case granted(until: Instant)
  }

  /// Another node, as a voter.
  package struct Voter: Hashable, Sendable {
    /// Its position.
    package let node: Int
    package let answer: Answer
  }

  /// What a voter has said last.
  package enum Answer: Hashable, Sendable {
    /// It is not heard.
    case silent
    /// It does not know that it is asked.
    case unaware
    /// It has promised the group to another node, or to none.
    case withheld
    /// It has promised the group to this node; until when that counts, unless it says so again. Nil where it is asked
    /// again only when its vote is needed.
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
