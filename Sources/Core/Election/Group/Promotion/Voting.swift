// Quorum: a group has a master only while a majority of all nodes lets it, so a partition can have no second one.
//
// Every node is a voter. It promises its vote for a group to one node, and keeps that promise while it hears that node
// and that node wants the group, and for the length of a lease after it last heard that node. A master counts its lease
// from when it *sent* the heartbeat that a majority has acknowledged, so the lease expires before any promise does. Any
// two majorities have a voter in common.
//
// Docs/Design/Quorum.md has the argument for each rule.

import Base
import Etcd
import Heartbeats
import Settings

/// Whether all voters know that the group uses a quorum, which decides whether the quorum is enforced.
enum QuorumActivation: Hashable, Codable, Sendable {
  /// The quorum is presumed to be in force: no node has reported otherwise since this node loaded the group.
  case assumed
  /// Some nodes do not vote, because a configuration change is under way. A master needs no majority until all nodes vote.
  case incomplete
  /// All nodes have reported that they vote.
  case complete
}

/// This node's request for the arbiter's vote on a group, and the answer.
struct ArbiterVote: Hashable, Codable, Sendable {
  let claim: UInt64
  /// The term in which this node would be master.
  var term: UInt64
  /// The ID of the etcd lease under which the vote was granted; nil while it is not granted.
  var lease: UInt64?
  /// The other node that holds the arbiter's vote, if the request was refused.
  var holder: String?
  /// Since when the nodes' votes have been a majority without the arbiter's.
  var isSpareSince: Instant?
}

/// One group's quorum votes on this node: the vote that it gives, and the votes that it has received.
///
/// This is separate from `ElectionProtocol`, since a node whose own configuration needs no quorum still votes for peers
/// whose configuration does.
struct Voting: Hashable, Codable, Sendable {
  enum Role: Equatable {
    case master
    /// This node asks for votes. `isOutbid` is true if another candidate should go first.
    case candidate(isOutbid: Bool)
    case voter
  }

  /// This node's promise to vote for `node`, and for no other candidate.
  private struct Vote: Hashable, Codable, Sendable {
    let node: Int
    /// When a promise that is no longer renewed expires; nil while each heartbeat renews it.
    var ends: Instant?
  }

  var activation: QuorumActivation = .assumed
  private var vote: Vote?
  /// The state of etcd's vote; nil unless this node wants that vote.
  private(set) var arbiterVote: ArbiterVote?

  // MARK: As a voter

  /// The index of the node to which this node has promised its vote.
  var promisedTo: Int? { vote?.node }

  /// Whether this node's heartbeats grant its vote to the given node.
  func grants(to node: Int) -> Bool { vote.map { $0.node == node && $0.ends == nil } ?? false }

  /// Gives this node's vote to the successor when it releases the group, so that the successor need not ask for it.
  mutating func pass(to successor: Int) { vote = Vote(node: successor) }

  /// Updates the stored node index after a reload has reordered the nodes.
  mutating func movePeers(to position: (Int) -> Int?) {
    vote = vote.flatMap { vote in position(vote.node).map { Vote(node: $0, ends: vote.ends) } }
  }

  /// Ends this node's promise if it has run out, and gives a free vote to a node that wants the group.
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

  /// Returns `.over` once the node that holds this node's vote can no longer count on it, so that the vote is free.
  private mutating func reviewPromise(
    _ vote: Vote,
    as role: Role,
    _ peers: PeerTable,
    _ quorum: QuorumContext,
    _ pass: inout Pass
  ) -> Wait {
    if vote.node == pass.here { return role == .voter ? .over : .pending }
    // A dead holder has been silent for longer than its lease, or has reported that it holds no VIPs.
    guard pass.context.peers[vote.node].isAlive else { return .over }
    // A live holder that did not need this vote may also have been silent for a whole lease. The vote may then go to
    // another candidate.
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

  /// Returns the peers that want the group, have two-way contact, and were heard within the length of a lease.
  private static func candidates(_ peers: PeerTable, _ quorum: QuorumContext, _ context: Context) -> [Int] {
    peers.indices.filter { node in
      context.peers[node].isTwoWay && peers[node].record?.wantsGroup == true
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
    /// The number of voters with two-way contact that have not answered yet.
    let open: Int
    /// Whether the nodes' votes fall short of a majority even if all outstanding answers are yes.
    let isUnwinnable: Bool
    /// Whether any voter has refused.
    let isRefused: Bool
  }

  /// Counts the votes for the request made at `start`. A vote counts only if the voter answered after it heard this
  /// request, since a vote for an earlier request may have gone to another node meanwhile.
  func count(since start: Instant, _ peers: PeerTable, _ quorum: QuorumContext, _ context: Context) -> Count {
    // Votes must also be recent: a voter is bound for only one lease after its answer, and the kernel has one quorum
    // lease for all groups.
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
      isRefused: answered.contains { peers[$0].record?.grants == false }
    )
  }

  /// Returns the voters that grant the group to this node, whose index is `here`.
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

  /// Returns the quorum's new activation state according to the peers' reports; nil if it is unchanged.
  ///
  /// A quorum that is only the default is suspended while any peer does not vote. So an upgrade changes nothing until
  /// the last node has it, and a downgrade is equally safe. An explicitly configured quorum may not have reached all
  /// nodes yet, which a starting node finds out once all the others have reported.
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

  /// Releases the arbiter's vote once the nodes have been a majority without it for 2 s, and returns whether it did.
  /// The delay keeps a flapping link from causing a write to etcd each time.
  mutating func releaseArbiter(ifSpare isSpare: Bool, at now: Instant) -> Bool {
    let start: Instant? = isSpare ? arbiterVote?.isSpareSince ?? now : nil
    arbiterVote?.isSpareSince = start
    guard let start, now - start >= .seconds(2) else { return false }
    arbiterVote = nil
    return true
  }

  /// Records the arbiter's answer to this node's current request.
  ///
  /// - Returns: If the vote was granted, its term, in which no node has been granted the group before. Otherwise nil.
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
  /// Whether the sender relies on its votes: as master, as candidate, or as a successor that has reported ready.
  fileprivate var needsVotes: Bool { wantsGroup || handover == .ready }
}
