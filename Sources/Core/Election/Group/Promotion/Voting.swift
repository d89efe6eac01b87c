// Quorum: a group has a master only while a majority of all nodes lets it, so a partition can have no second one.
//
// Every node is a voter. It promises a group to one node, and to no other for as long as it hears that node and that
// node wants the group; and after it was last heard, for as long as a lease may run. A master's lease is counted from
// when it *sent* what a majority has heard since. So its lease is over before any promise is. Any two majorities have a
// voter in common.
//
// Docs/Design/Quorum.md has the argument for each rule.

import Base
import Etcd
import Heartbeats
import Settings

/// Whether a group's voters know that they are asked.
enum QuorumActivation: Hashable, Codable, Sendable {
  /// As far as is known: since this node has had the group, no node has said otherwise.
  case assumed
  /// Some do not, since a configuration is just changing, or an older release runs. A master needs no majority until
  /// all do.
  case incomplete
  /// All have said so.
  case complete
}

/// The arbiter's vote, since this node wants it for a group.
struct ArbiterVote: Hashable, Codable, Sendable {
  let claim: UInt64
  /// The term in which this node would be master.
  var term: UInt64
  /// The lease under which it was granted.
  var lease: UInt64?
  /// The node that has the vote instead.
  var holder: String?
  /// Since when the nodes would be a majority without it.
  var isSpareSince: Instant?
}

/// One group's votes on this node: the one that it gives, and those that it has.
///
/// It stands beside the kind of election, since a node whose own file needs no quorum goes on voting for peers whose
/// files do.
struct Voting: Hashable, Codable, Sendable {
  enum Role: Equatable {
    case master
    /// It asks for permits; another node may go first.
    case candidate(isOutbid: Bool)
    case voter
  }

  /// A promise: of all that may want the group, this node has it.
  private struct Vote: Hashable, Codable, Sendable {
    let node: Int
    /// The promise is not repeated any more, and stands until then; nil while it is repeated in each heartbeat.
    var ends: Instant?
  }

  var activation: QuorumActivation = .assumed
  private var vote: Vote?
  /// The vote of an arbiter outside of the cluster, while it is wanted.
  private(set) var arbiterVote: ArbiterVote?

  // MARK: As a voter

  /// The node that has this one's vote.
  var promisedTo: Int? { vote?.node }

  /// Whether this node tells another one that it has this one's vote.
  func grants(to node: Int) -> Bool { vote.map { $0.node == node && $0.ends == nil } ?? false }

  /// Passes the vote on with a release, so that the successor need not ask for it.
  mutating func pass(to successor: Int) { vote = Vote(node: successor) }

  /// Follows a reload that gives the nodes other positions.
  mutating func movePeers(to position: (Int) -> Int?) {
    vote = vote.flatMap { vote in position(vote.node).map { Vote(node: $0, ends: vote.ends) } }
  }

  /// Gives this node's vote to a node that wants the group, unless it is given.
  mutating func cast(as role: Role, _ safety: Safety, _ peers: inout PeerTable, _ pass: inout Pass) {
    // Release the etcd vote unless this node is master or candidate.
    if role == .voter { arbiterVote = nil }
    guard let quorum = pass.context.quorum, safety == .quorum || peers.contains(where: { $0.record?.votes == true })
    else {
      return vote = nil
    }
    if let vote, reviewPromise(vote, as: role, peers, quorum, &pass) == .over {
      if peers[vote.node].record?.needsVotes == true { peers[vote.node].revokedAt = pass.now }
      self.vote = nil
      pass.tellPeers()
    }
    guard vote == nil, !quorum.isSuspended, pass.wait(for: .vote, until: quorum.muteUntil) == .over else { return }
    guard let candidate = Self.choice(as: role, peers, quorum, pass.context) else { return }
    vote = Vote(node: candidate)
    pass.tellPeers()
  }

  /// Follows a promise, which is over once its holder can no longer count on it.
  private mutating func reviewPromise(
    _ vote: Vote,
    as role: Role,
    _ peers: PeerTable,
    _ quorum: QuorumContext,
    _ pass: inout Pass
  ) -> Wait {
    if vote.node == pass.here { return role == .voter ? .over : .pending }
    // A node that is dead was silent for longer than its lease, or has said that it holds nothing.
    guard pass.context.peers[vote.node].isAlive else { return .over }
    // A live one may have been silent for as long, if it did not need this vote. Then another candidate may have it.
    if Self.candidates(peers, quorum, pass.context).contains(where: { $0 != vote.node }),
      let end = quorum.leaseEnds[vote.node], pass.wait(for: .vote, until: end) == .over
    {
      return .over
    }
    guard peers[vote.node].record?.needsVotes ?? !peers[vote.node].hasRestarted else { return .over }
    // A holder that no longer hears this node has no use for the vote. An earlier grant may still count for a lease,
    // so until then the vote is neither repeated nor given to another node.
    let isOneWay: Bool = pass.context.peers[vote.node].oneWaySince != nil
    let ends: Instant? = isOneWay ? vote.ends ?? quorum.leaseEnds[vote.node] ?? pass.now : nil
    if ends != vote.ends {
      self.vote?.ends = ends
      pass.tellPeers()
    }
    return isOneWay ? pass.wait(for: .vote, until: ends) : .pending
  }

  /// The peers that want the group, hear this node, and have said so within a lease.
  private static func candidates(_ peers: PeerTable, _ quorum: QuorumContext, _ context: Context) -> [Int] {
    peers.indices.filter { node in
      context.peers[node].isTwoWay && peers[node].record?.wantsGroup == true && !peers[node].isOverruled
        && quorum.leaseEnds[node].map { context.now < $0 } ?? false
    }
  }

  /// The node to vote for: a master, or else the best candidate.
  private static func choice(as role: Role, _ peers: PeerTable, _ quorum: QuorumContext, _ context: Context) -> Int? {
    if role == .master { return context.here }
    let others: [Int] = candidates(peers, quorum, context)
    if let master = peers.newest(of: others.filter { peers[$0].record?.state == .master }) { return master }
    if role == .candidate(isOutbid: false) { return context.here }
    return others.max { a, b in
      guard let first = peers.eligibleRank(of: a, context), let second = peers.eligibleRank(of: b, context) else {
        return false
      }
      return first < second
    }
  }

  // MARK: As a candidate or master

  struct Count {
    let isMajority: Bool
    /// How many voters that are heard have not answered yet.
    let open: Int
    /// Whether the nodes are no majority even with those.
    let isUnwinnable: Bool
    /// Whether any has answered no. An overruled rival does not count: it must be the one to withdraw.
    let isRefused: Bool
  }

  /// Counts the votes for a request. Each voter must have answered after it heard this one: a vote granted to an
  /// earlier request, it may have promised to another node since.
  func count(since start: Instant, _ peers: PeerTable, _ quorum: QuorumContext, _ context: Context) -> Count {
    // And lately: a voter is bound for a lease from then, and the kernel has one quorum lease for all groups.
    let lease: Duration = quorum.voteTiming.timing.heldLease
    let oldest: Instant = context.now - quorum.voteTiming.oldestVote
    let latest: Instant = max(start, oldest, quorum.quorumLeaseEnds.map { $0 - lease } ?? start)
    let heard: [Int] = peers.indices.filter { context.peers[$0].isTwoWay }
    let answered: [Int] = heard.filter { node in
      peers[node].answered.map { $0 >= latest } ?? false && quorum.answered[node].map { $0 >= latest } ?? false
    }
    let votes: Int = answered.count { peers[$0].record?.grants == true } + (vote == nil ? 0 : 1)
    let soon: Instant = context.now + min(lease / 2, QuorumContext.arbiterMargin)
    let isArbitrated: Bool? = support(of: context.here, peers).arbitratedUntil(quorum.arbiterLease).map {
      $0 > soon && $0 >= quorum.quorumLeaseEnds ?? soon
    }
    let open: Int = heard.count - answered.count
    return Count(
      isMajority: votes + (isArbitrated == true ? quorum.arbiterVotes : 0) >= quorum.majority,
      open: open,
      isUnwinnable: votes + open < quorum.majority,
      isRefused: answered.contains { peers[$0].record?.grants == false && !peers[$0].isOverruled }
    )
  }

  /// The voters that grant the group to this node, whose position is `here`.
  func support(of here: Int, _ peers: PeerTable) -> Support {
    var support = Support(arbiterLease: arbiterVote?.lease)
    if vote?.node == here { support.nodes.insert(here) }
    for node in peers.indices where peers[node].record?.grants == true { support.nodes.insert(node) }
    return support
  }

  /// The peers that may count on this node's vote and do not have it.
  func withheld(from peers: PeerTable) -> NodeSet {
    var nodes = NodeSet()
    for node in peers.indices where peers[node].mayCountOnVote && !grants(to: node) { nodes.insert(node) }
    return nodes
  }

  /// What the peers' reports say of whether all voters know that they are asked; nil when they say nothing new.
  ///
  /// A peer that does not vote suspends a quorum that no file asks for in words. So an upgrade changes nothing before
  /// the last node has it, and neither does the way back. Where a file does ask, it may not have reached all nodes yet:
  /// a node that has just started finds that out from all the others together.
  func nextActivation(_ peers: PeerTable, isDefault: Bool) -> QuorumActivation? {
    let records: [GroupRecord] = peers.compactMap(\.record)
    let allVote: Bool = records.count(where: \.votes) == peers.count - 1
    let isStarting: Bool = activation == .assumed && records.count == peers.count - 1
    let hasDissenter: Bool = (isDefault || isStarting) && records.contains { !$0.votes }
    let next: QuorumActivation = allVote ? .complete : hasDissenter ? .incomplete : activation
    return next == activation ? nil : next
  }

  // MARK: The arbiter

  /// - Parameter request: The number of a new request.
  mutating func askArbiter(_ request: UInt64, in term: UInt64) {
    if arbiterVote == nil { arbiterVote = ArbiterVote(claim: request, term: term) }
    arbiterVote?.term = term
  }

  mutating func releaseArbiter() { arbiterVote = nil }

  /// Releases the arbiter's vote once the nodes have been a majority without it for a while: a link that flaps costs
  /// the arbiter a change each time. Whether it did.
  mutating func releaseArbiter(ifSpare isSpare: Bool, at now: Instant) -> Bool {
    let start: Instant? = isSpare ? arbiterVote?.isSpareSince ?? now : nil
    arbiterVote?.isSpareSince = start
    guard let start, now - start >= .seconds(2) else { return false }
    arbiterVote = nil
    return true
  }

  /// Takes the arbiter's answer.
  ///
  /// - Returns: The term of a grant: no node has been promised the group in it before.
  mutating func hear(_ news: ArbiterNews) -> UInt64? {
    switch news {
    case .granted(_, let request, let lease, let term) where arbiterVote?.claim == request:
      arbiterVote?.lease = lease
      arbiterVote?.holder = nil
      return term
    case .withheld(_, let request, let holder) where arbiterVote?.claim == request:
      arbiterVote?.lease = nil
      arbiterVote?.holder = holder
      return nil
    case .store, .latency, .lease, .manualList, .granted, .withheld: return nil
    }
  }
}

extension GroupRecord {
  /// Whether the sender is master, or is about to be.
  fileprivate var wantsGroup: Bool { state == .master || isClaiming }
  /// Whether it counts the votes that it has: a successor does from when it is ready.
  fileprivate var needsVotes: Bool { wantsGroup || handover == .ready }
}
