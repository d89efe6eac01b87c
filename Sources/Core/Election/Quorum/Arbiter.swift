// An arbiter outside of the cluster, such as etcd, in the place of a witness. Its vote and that of one node are a majority, and so are the
// votes of all nodes together. It is asked only when the nodes alone are no majority: when one of them is not heard, or two want the same
// group. So nothing that is planned waits for it, and a host that dies had most often no promise of it that would have to run out.

import Base
import Etcd

/// Who decides from outside of the cluster.
package struct ArbiterSettings: Hashable, Codable, Sendable {
  /// What it keeps of this cluster is below this: two nodes that look in different places have two arbiters.
  package var prefix: String
  package var onLoss: ArbiterLoss

  package init(prefix: String, onLoss: ArbiterLoss = .keep) { (self.prefix, self.onLoss) = (prefix, onLoss) }
}

/// What a master does while the arbiter does not answer.
package enum ArbiterLoss: String, Hashable, Codable, Sendable, CaseIterable {
  /// It goes on for as long as all nodes agree: all, since one of them and the arbiter are a majority as well.
  case keep = "keep-while-all-nodes-agree"
  /// It lets go.
  case drop
}

extension Settings {
  /// As whom an agent of this node claims the arbiter's vote.
  ///
  /// - Parameter span: How long a vote lives whose holder has fallen silent.
  package func claimant(incarnation: UInt64, after predecessor: UInt64?, span: Duration) -> Claimant.Identity {
    var identity = Claimant.Identity(
      node: node.name,
      incarnation: incarnation,
      prefix: arbiter?.prefix ?? "/",
      span: span
    )
    identity.predecessor = predecessor
    identity.nodes = (arbiter?.onLoss == .drop ? ["*"] : []) + nodes.map(\.name).sorted()
    return identity
  }

  /// How many votes the arbiter has: one less than are needed.
  var arbiterVotes: Int {
    switch arbiter?.onLoss {
    case nil: 0
    case .keep?: nodes.count - 1
    case .drop?: nodes.count
    }
  }
}

/// What all that the arbiter has granted counts under.
struct ArbiterLease: Hashable, Codable, Sendable {
  let id: UInt64
  /// By this node's clock, which may be slow.
  let ends: Instant
}

/// The arbiter's vote, since this node wants it for a group.
struct ArbiterVote: Hashable, Codable, Sendable {
  let claim: UInt64
  /// The term in which this node would be master.
  var term: UInt64
  /// The lease under which it was granted.
  var lease: UInt64?
  /// Who has it instead.
  var holder: String?
  /// Since when the nodes would be a majority without it.
  var isSpareSince: Instant?
}

extension Group {
  /// How long a vote must still count for a group to be taken by it: it is renewed every half second.
  static let arbiterMargin: Duration = .milliseconds(500)

  /// Asks for the arbiter's vote, and goes on asking.
  mutating func claimArbiter(in term: UInt64) {
    if arbiterVote == nil { arbiterVote = ArbiterVote(claim: nextOperation(), term: term) }
    arbiterVote?.term = term
  }

  /// Whether this node could not be master now, since it needs the arbiter and does not reach it.
  func lacksArbiter(_ context: Context) -> Bool {
    guard needsMajority, let ballot = ballot(context), ballot.majority > peers.count else { return false }
    return ballot.arbiterLease.map { $0.ends <= context.now + Self.arbiterMargin } ?? true
  }

  /// Takes what the arbiter has said of the group.
  mutating func arbiterAnswered(_ news: ArbiterNews) {
    switch news {
    case .granted(_, let claim, let lease, let term) where arbiterVote?.claim == claim:
      arbiterVote?.lease = lease
      arbiterVote?.holder = nil
      // Nobody has been promised the group in this term before.
      if !isMaster, term > 0, terms.isInReach(term) { terms.hear(term - 1, ofMaster: false) }
    case .withheld(_, let claim, let holder) where arbiterVote?.claim == claim:
      arbiterVote?.lease = nil
      arbiterVote?.holder = holder
    case .store, .lease, .granted, .withheld: break
    }
  }
}

extension Node {
  /// Takes what the arbiter has said.
  mutating func arbiterAnswered(_ news: ArbiterNews, _ turn: inout Turn) {
    switch news {
    case .store(let identity, let isUnanimous): useArbiter(identity, isUnanimous: isUnanimous, at: turn.now)
    case .lease(let id, let since, let span):
      // A group that found too little of it left waits for this, and for nothing else.
      let wasAway = arbiterLease.map { $0.ends <= turn.now + Group.arbiterMargin } ?? true
      arbiterLease = ArbiterLease(id: id, ends: since + span.scaled(by: 1 - Timing.drift))
      update(groups.indices.filter { wasAway || groups[$0].arbiterVote != nil }, &turn)
    case .granted(let name, _, _, _), .withheld(let name, _, _):
      update(WireID(name: name), &turn) { group, _, _ in group.arbiterAnswered(news) }
      if let index = index(of: WireID(name: name)), groups[index].arbiterVote?.holder != nil {
        yieldToArbiter(index, &turn)
      }
    }
  }

  /// Lets go of a group that the arbiter has given to another node, unless the nodes are a majority: it would cost the others their mandate.
  private mutating func yieldToArbiter(_ index: Int, _ turn: inout Turn) {
    guard groups[index].needsLease, groups[index].needsMajority,
      grantedByNodes(groups[index]).map({ $0 <= turn.now }) ?? true
    else { return }
    let reason = noMajority(at: turn.now, groups[index].support(of: settings.here))
    update([index], &turn) { group, _, outbox in group.stepDown(because: reason, &outbox) }
  }

  /// Asks the arbiter as well, while there is time for that, once the answers that a majority needs are late.
  mutating func callArbiter(_ turn: inout Turn) {
    guard settings.arbiter != nil, let end = lease.mandate, (turn.now - polling.sentAt) * 3 >= end - polling.sentAt
    else { return }
    for index in groups.indices where groups[index].needsLease && groups[index].needsMajority {
      claimArbiter(for: index, &turn)
    }
  }

  /// Asks for the arbiter's vote for a group that is held here.
  mutating func claimArbiter(for index: Int, _ turn: inout Turn) {
    let term = groups[index].terms.current
    guard groups[index].arbiterVote?.term != term else { return }
    groups[index].claimArbiter(in: term)
    recount(index, &turn)
  }

  /// Gives the arbiter's votes back that the nodes have been a majority without for a while.
  mutating func spareArbiter(_ turn: inout Turn) {
    guard settings.arbiter?.onLoss == .keep else { return }
    for index in groups.indices where groups[index].arbiterVote != nil && groups[index].isMaster {
      let isSpare = grantedByNodes(groups[index]).map { end in lease.mandate.map { $0 <= end } ?? true } ?? false
      let start = isSpare ? groups[index].arbiterVote?.isSpareSince ?? turn.now : nil
      groups[index].arbiterVote?.isSpareSince = start
      guard let start, turn.now - start >= Self.arbiterPatience else { continue }
      groups[index].arbiterVote = nil
      recount(index, &turn)
    }
  }

  /// How long the nodes must have agreed: a link that comes and goes costs the arbiter a change each time.
  private static let arbiterPatience: Duration = .seconds(2)

  /// Has the arbiter know which votes are wanted, when that has changed.
  mutating func settleClaims(_ turn: inout Turn) {
    guard turn.hasRecounted, settings.arbiter != nil || !claims.isEmpty else { return }
    let new = groups.indices.compactMap { claim(of: groups[$0]) }
    guard new != claims else { return }
    claims = new
    turn.outbox.effects.append(.claimVotes(new))
  }

  private func claim(of group: Group) -> Claim? {
    guard let vote = group.arbiterVote, settings.arbiter != nil else { return nil }
    let isMaster = group.isMaster
    return Claim(
      group: group.settings.name,
      number: vote.claim,
      term: isMaster ? group.terms.current : vote.term,
      isMaster: isMaster,
      releases: sessions.compactMap { release(of: group, by: $0) }
    )
  }

  /// What another node has let go of: all, if it has said goodbye, and else what it held in lower terms than the one in which it has said
  /// that it is not master. An agent whose guardian has told its end may only have hung: what it was heard to hold is gone, and what it
  /// claims later is not.
  private func release(of group: Group, by session: PeerSession) -> Release? {
    guard let incarnation = session.bootID else { return nil }
    switch PeerStatus(session).death {
    case .silence: return nil
    case .farewell: return Release(incarnation: incarnation, term: .max)
    case .obituary: return Release(incarnation: incarnation, term: Terms.after(group.terms.ofMasters))
    case nil:
      guard session.isAlive, let record = group.peers[session.node].record, record.state != .master, !record.isClaiming
      else { return nil }
      return Release(incarnation: incarnation, term: record.term)
    }
  }
}
