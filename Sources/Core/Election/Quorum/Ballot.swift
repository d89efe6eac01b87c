// Quorum: a group has a master only while a majority of all nodes lets it, so a partition can have no second one.
//
// Every node is a voter. It promises a group to one node, and to nobody else for as long as it hears that node and that node wants the
// group; and after it was last heard, for as long as a lease may run. What a master may answer under is counted from when it *sent* what
// a majority has heard since. So its lease is over before any promise is. Any two majorities have a voter in common.
//
// Docs/Explanation/Quorum.md has the argument for each rule.

import Base

/// What is guaranteed when the network splits.
package enum Safety: String, Hashable, Codable, Sendable, CaseIterable {
  /// Somebody answers on every side that has a node: two hosts may answer until the network is whole again.
  case available
  /// Somebody answers on the side that has a majority, and nobody on any other.
  case quorum
}

/// Whether a group's voters know that they are asked.
enum Electorate: Hashable, Codable, Sendable {
  /// As far as is known: since this node has had the group, nobody has said otherwise.
  case assumed
  /// Some do not, since a configuration is just changing, or an older release runs. A master needs no majority until all do.
  case incomplete
  /// All have said so.
  case complete
}

/// What a group needs to know to vote.
package struct Ballot: Hashable, Sendable {
  /// How many votes are a majority, this node's own included.
  package let majority: Int
  /// This node makes no promise, since its file may have other voters than the others'.
  let isSuspended: Bool
  /// A voter that has just begun may have forgotten a promise, and makes none before all of those have ended.
  package let muteUntil: Instant
  /// When this node sent the last heartbeat that each other one has answered as a voter, by its position.
  package let answered: [Instant?]
  /// Until when each other one may be answering for what it held when it was last heard, by its position; nil before it was heard.
  package let leaseEnds: [Instant?]
  /// Until when the kernel lets this node answer by the votes for what it has already; nil while it has nothing by votes.
  let mandate: Instant?
  /// How many votes an arbiter outside of the cluster has, and what those count under.
  let arbiterVotes: Int
  let arbiterLease: ArbiterLease?
  /// Whether there is one, even if it has no vote now.
  let hasArbiter: Bool
}

/// A promise: of all that may want a group, this node has it.
struct Vote: Hashable, Codable, Sendable {
  /// Its position.
  let node: Int
  /// The promise is not repeated any more, and stands until then; nil while it is repeated in each heartbeat.
  var ends: Instant?
}

extension Group {
  /// What this node needs to know to vote; nil where a master needs nobody.
  func ballot(_ context: Context) -> Ballot? { settings.safety == .quorum ? context.ballot : nil }

  /// Whether a master needs a majority.
  package var needsMajority: Bool { settings.safety == .quorum && electorate != .incomplete }

  /// Whether enough voters are heard for this node to be master, should they all let it. One that claims a group without them would only
  /// keep their votes from others.
  func hearsMajority(_ context: Context) -> Bool {
    guard needsMajority, let ballot = ballot(context) else { return true }
    let nodes = context.peers.count { $0.isTwoWay } + (ballot.isSuspended ? 0 : 1)
    return nodes + ballot.arbiterVotes >= ballot.majority
  }

  /// Whether this node could be master now, as far as that is for others to say: voters, and the arbiter where it is needed.
  func isElectable(_ context: Context) -> Bool { hearsMajority(context) && !lacksArbiter(context) }

  /// Whether this node says to another one that it has this one's vote.
  func grants(to node: Int) -> Bool { vote.map { $0.node == node && $0.ends == nil } ?? false }

  /// Whether any node asks for votes. One whose own file needs none goes on giving them until the others have read that, too.
  private var isVotedOn: Bool { settings.safety == .quorum || peers.contains { $0.record?.votes == true } }

  /// Gives this node's vote to who wants the group, unless it is given.
  mutating func castVote(_ context: Context, _ outbox: inout Outbox) {
    // Who neither has the group nor is about to take it leaves the arbiter to others.
    if !isMaster, !isClaiming { arbiterVote = nil }
    guard let ballot = context.ballot, isVotedOn else { return vote = nil }
    if let vote, !stands(vote, ballot, context) || isUseless(vote, ballot, context, &outbox) {
      if peers[vote.node].record?.needsVotes == true { peers[vote.node].revokedAt = context.now }
      self.vote = nil
      outbox.isDirty = true
    }
    guard vote == nil, !ballot.isSuspended, !wait(for: .vote, until: ballot.muteUntil, context) else { return }
    guard let candidate = candidate(ballot, context) else { return }
    vote = Vote(node: candidate)
    outbox.isDirty = true
  }

  /// Whether this node is still bound. A node that is dead was silent for longer than its lease, or has said that it holds nothing.
  /// One that is held to be alive may have been silent for as long, since it did not need this vote. Then whoever wants the group now
  /// gets it.
  private mutating func stands(_ vote: Vote, _ ballot: Ballot, _ context: Context) -> Bool {
    if vote.node == context.here { return isMaster || isClaiming }
    guard context.peers[vote.node].isAlive else { return false }
    if contenders(ballot, context).contains(where: { $0 != vote.node }), let end = ballot.leaseEnds[vote.node],
      !wait(for: .vote, until: end, context)
    {
      return false
    }
    return peers[vote.node].record?.needsVotes ?? !peers[vote.node].hasRestarted
  }

  /// Whether the vote is of no use to who has it, since that node does not hear this one any more. What it has heard may still count for
  /// a lease: until that is over nobody else gets the vote, and it is not given again.
  private mutating func isUseless(_ vote: Vote, _ ballot: Ballot, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard vote.node != context.here else { return false }
    let isDeaf = context.peers[vote.node].deafSince != nil
    let ends = isDeaf ? vote.ends ?? ballot.leaseEnds[vote.node] ?? context.now : nil
    if ends != vote.ends {
      self.vote?.ends = ends
      outbox.isDirty = true
    }
    return ends.map { !wait(for: .vote, until: $0, context) } ?? false
  }

  /// Which other nodes want the group, hear this one, and have said so within a lease.
  private func contenders(_ ballot: Ballot, _ context: Context) -> [Int] {
    peers.indices.filter { node in
      context.peers[node].isTwoWay && peers[node].record?.wantsGroup == true
        && ballot.leaseEnds[node].map { context.now < $0 } ?? false
    }
  }

  /// Who gets the vote: a master, or else the best of those that claim the group.
  private func candidate(_ ballot: Ballot, _ context: Context) -> Int? {
    if isMaster { return context.here }
    let others = contenders(ballot, context)
    let masters = others.filter { peers[$0].record?.state == .master }
    if let master = masters.max(by: { (peers[$0].record?.term ?? 0) < (peers[$1].record?.term ?? 0) }) { return master }
    if isClaiming, !isClaimed(context) { return context.here }
    return others.max { a, b in
      guard let first = eligibleRank(of: a, context), let second = eligibleRank(of: b, context) else { return false }
      return first < second
    }
  }

  /// Whether a majority lets this node have the group. Each of them has to say so after it heard that this node wants it now: what it
  /// said to an earlier claim, it may have promised to somebody else since.
  mutating func obtainMajority(in term: UInt64, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let ballot = ballot(context), needsMajority else {
      // There are no votes to leave to others any more.
      if permits.withdrawnUntil.take() != nil { outbox.isDirty = true }
      return true
    }
    guard hearsMajority(context) else {
      dropClaim(&outbox)
      return false
    }
    if handover?.phase != .ready, let end = permits.withdrawnUntil, wait(for: .vote, until: end, context) {
      return false
    }
    // What is handed over has waited for its slot on the old master.
    if permits.claimedAt == nil, offerer(context) == nil, waitForSlot(of: .takeover, context, &outbox) { return false }
    permits.withdrawnUntil = nil
    let start = permits.claimedAt ?? (handover?.phase == .ready ? handover?.since : nil) ?? context.now
    if permits.claimedAt == nil {
      permits.claimedAt = start
      outbox.isDirty = true
    }
    castVote(context, &outbox)
    // One that has just begun has no vote to give yet, and may have those of others.
    if let vote, vote.node != context.here {
      // Who has this node's vote may have given its own to this node.
      withdrawClaim(madeAt: start, context, &outbox)
      return false
    }
    // And lately: a voter is bound for a lease from then, and the kernel has one mandate for all groups.
    let lease = context.timing.heldLease
    let latest = max(start, context.now - lease / 2, ballot.mandate.map { $0 - lease } ?? start)
    let hasAnswered = { [peers] (node: Int) in
      peers[node].answered.map { $0 >= latest } ?? false && ballot.answered[node].map { $0 >= latest } ?? false
    }
    let grants = peers.indices.count { node in
      context.peers[node].isTwoWay && peers[node].record?.grants == true && hasAnswered(node)
    }
    let votes = grants + (vote == nil ? 0 : 1)
    let soon = context.now + min(lease / 2, Self.arbiterMargin)
    let isArbitrated = support(of: context.here).arbitratedUntil(ballot.arbiterLease).map {
      $0 > soon && $0 >= ballot.mandate ?? soon
    }
    if votes + (isArbitrated == true ? ballot.arbiterVotes : 0) >= ballot.majority { return true }
    let open = peers.indices.count { context.peers[$0].isTwoWay && !hasAnswered($0) }
    if open > 0 { requestReports(context, &outbox) }
    if ballot.arbiterVotes > 0, votes + open < ballot.majority { claimArbiter(in: term) }
    permits.isRefused = peers.indices.contains { node in
      context.peers[node].isTwoWay && hasAnswered(node) && peers[node].record?.grants == false
    }
    if permits.isRefused, votes + open < ballot.majority { withdrawClaim(madeAt: start, context, &outbox) }
    return false
  }

  /// Gives back the votes that this node has, once it has claimed in vain for a detection time. They may be split, so that none has a majority.
  /// Each lets go for a time of its own length, and whoever comes back first gets them all.
  private mutating func withdrawClaim(madeAt start: Instant, _ context: Context, _ outbox: inout Outbox) {
    if handover?.phase == .ready || wait(for: .vote, until: start + context.timing.detectionTime(), context) { return }
    let end = context.now + context.timing.detectionTime() * (context.here + 1)
    (permits.claimedAt, permits.withdrawnUntil, arbiterVote) = (nil, end, nil)
    outbox.isDirty = true
    castVote(context, &outbox)
    _ = wait(for: .vote, until: end, context)
  }
}

extension GroupRecord {
  /// Whether the sender is master, or is about to be.
  fileprivate var wantsGroup: Bool { state == .master || isClaiming }
  /// Whether it counts the votes that it has: a successor does from when it is ready.
  fileprivate var needsVotes: Bool { wantsGroup || handover == .ready }
}
