// What a node knows of a group's voters, for those who ask why there is a master, or none.

import Base

/// How the voters of a group stand, as far as one node knows.
package struct VoteStatus: Hashable, Sendable {
  /// How many votes a master needs.
  package let majority: Int
  /// Whether it needs them as yet: not before all voters know that they are asked.
  package let isInForce: Bool
  /// Whether this node makes no promise until all others have its configuration.
  package let isSuspended: Bool
  /// The position of the node that this one has promised the group to; nil for nobody.
  package let promisedTo: Int?
  /// The other voters.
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
    /// It has promised the group to another node, or to nobody.
    case withheld
    /// It has promised the group to this node; until when that counts, unless it says so again. Nil where it is asked again only
    /// when its vote is needed.
    case granted(until: Instant?)
  }
}

extension Group {
  /// How the voters stand; nil where no master needs them.
  func votes(_ context: Context) -> VoteStatus? {
    guard let ballot = ballot(context) else { return nil }
    return VoteStatus(
      majority: ballot.majority,
      isInForce: needsMajority,
      isSuspended: ballot.isSuspended,
      promisedTo: vote?.node,
      others: peers.indices.filter { $0 != context.here }.map { node in
        .init(node: node, answer: answer(of: node, ballot, context))
      },
      arbiter: ballot.hasArbiter ? arbiterAnswer(ballot.arbiterLease, context) : nil
    )
  }

  private func arbiterAnswer(_ lease: ArbiterLease?, _ context: Context) -> VoteStatus.ArbiterAnswer {
    guard let arbiterVote else { return .notAsked }
    if let end = support(of: context.here).arbitratedUntil(lease) { return .granted(until: end) }
    return arbiterVote.holder.map { .withheld(by: $0) } ?? .awaited
  }

  private func answer(of node: Int, _ ballot: Ballot, _ context: Context) -> VoteStatus.Answer {
    guard context.peers[node].isTwoWay else { return .silent }
    guard let record = peers[node].record, record.votes else { return .unaware }
    guard record.grants, let heardUs = ballot.answered[node] else { return .withheld }
    let end = heardUs + context.timing.heldLease
    return .granted(until: context.now < end ? end : nil)
  }
}
