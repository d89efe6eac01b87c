// An arbiter outside of the cluster, such as etcd, in the place of a witness. Its vote and that of one node are a
// majority, and so are the votes of all nodes together. It is asked only when the nodes alone are no majority: when one
// of them is not heard, or two want the same group. So nothing that is planned waits for it, and a host that dies had
// most often no promise of it that would have to run out.

import Base
import Etcd
import Heartbeats
import Settings

extension Node {
  var arbiterDispute: ArbiterDispute? { quorumState.arbiter.dispute(sessions, settingsIndex.members) }

  /// How many votes the arbiter has now. In a dispute that is what all nodes together lack.
  var arbiterVotes: Int {
    arbiterDispute == nil ? settings.arbiterVotes : max(settings.majority - settings.nodes.count, 0)
  }

  /// Has the groups conclude anew when a dispute begins or ends.
  mutating func reviewDispute(_ turn: inout Turn) {
    let isConfigured: Bool = settings.arbiter != nil
    if quorumState.arbiter.reviewDispute(isConfigured: isConfigured, sessions, settingsIndex.members, &turn.outbox)
      == .changed
    {
      updateAll(&turn)
    }
  }

  mutating func arbiterAnswered(_ news: ArbiterNews, _ turn: inout Turn) {
    switch news {
    case .store(let identity, let isUnanimous):
      if settings.arbiter != nil { quorumState.arbiter.use(identity, isUnanimous: isUnanimous, at: turn.now) }
    case .latency(let span): quorumState.arbiter.note(latency: span)
    case .lease(let id, let since, let span):
      // A group that found too little of it left waits for this, and for nothing else.
      let wasAway = quorumState.arbiter.lease.map { $0.ends <= turn.now + QuorumContext.arbiterMargin } ?? true
      quorumState.arbiter.lease = ArbiterLease(id: id, ends: since + span.scaled(by: 1 - Timing.drift))
      update(groups.indices.filter { wasAway || groups[$0].voting.arbiterVote != nil }, &turn)
    case .manualList(let name, let text):
      update(WireID(name: name), &turn) { group, _ in group.hear(listOfArbiter: text) }
    case .granted(let name, _, _, _), .withheld(let name, _, _):
      update(WireID(name: name), &turn) { group, _ in group.hear(news) }
      if let index = index(of: WireID(name: name)), groups[index].voting.arbiterVote?.holder != nil {
        yieldToArbiter(index, &turn)
      }
    }
  }

  /// Lets go of a group that the arbiter has given to another node, unless the nodes are a majority: it would cost the
  /// others their quorum lease.
  private mutating func yieldToArbiter(_ index: Int, _ turn: inout Turn) {
    guard groups[index].needsLease, groups[index].needsMajority,
      grantedByNodes(groups[index]).map({ $0 <= turn.now }) ?? true
    else { return }
    let reason = noMajority(at: turn.now, groups[index].support(of: settings.here))
    update([index], &turn) { $0.stepDown(because: reason, &$1) }
  }

  /// Asks the arbiter as well, while there is time for that, once the answers that a majority needs are late.
  mutating func callArbiter(_ turn: inout Turn) {
    guard settings.arbiter != nil, let end = lease.quorumEnds, end - turn.now <= voteTiming.arbiterReserve else {
      return
    }
    for index in groups.indices where groups[index].needsLease && groups[index].needsMajority {
      claimArbiter(for: index, &turn)
    }
  }

  /// Asks for the arbiter's vote for a group that is held here.
  mutating func claimArbiter(for index: Int, _ turn: inout Turn) {
    let term = groups[index].terms.current
    guard groups[index].voting.arbiterVote?.term != term else { return }
    let context: Context = context(at: turn.now)
    groups[index].withPass(context, &turn.outbox) { $0.askArbiter(in: term, &$1) }
    recount(index, &turn)
  }

  /// Gives the arbiter's votes back that the nodes have been a majority without for a while.
  mutating func spareArbiter(_ turn: inout Turn) {
    guard settings.arbiter?.onLoss == .keep else { return }
    for index in groups.indices where groups[index].voting.arbiterVote != nil && groups[index].isMaster {
      let isSpare = grantedByNodes(groups[index]).map { end in lease.quorumEnds.map { $0 <= end } ?? true } ?? false
      if groups[index].voting.releaseArbiter(ifSpare: isSpare, at: turn.now) { recount(index, &turn) }
    }
  }

  /// Has the arbiter know which votes are wanted, when that has changed.
  mutating func reviewClaims(_ turn: inout Turn) {
    guard turn.hasRecounted, settings.arbiter != nil || !quorumState.arbiter.claims.isEmpty else { return }
    let new = groups.indices.compactMap { claim(of: groups[$0]) }
    guard new != quorumState.arbiter.claims else { return }
    quorumState.arbiter.claims = new
    turn.outbox.effects.append(.claimVotes(new))
  }

  private func claim(of group: Group) -> LockRequest? {
    guard let vote = group.voting.arbiterVote, settings.arbiter != nil else { return nil }
    let isMaster = group.isMaster
    var request = LockRequest(
      group: group.settings.name,
      number: vote.claim,
      term: isMaster ? group.terms.current : vote.term,
      isMaster: isMaster,
      releases: sessions.compactMap { release(of: group, by: $0) }
    )
    request.manualList = group.handovers.policy.record(group.settings)?.list.text
    return request
  }

  /// What another node has let go of: all, if it has shut down, and else what it held in lower terms than the one in
  /// which it has said that it is not master. An agent whose guardian has told its end may only have hung: what it was
  /// heard to hold is gone, and what it claims later is not.
  private func release(of group: Group, by session: PeerSession) -> Release? {
    guard let incarnation = session.bootID else { return nil }
    switch PeerStatus(session).death {
    case .silence: return nil
    case .shutdownNotice: return Release(incarnation: incarnation, term: .max)
    case .obituary: return Release(incarnation: incarnation, term: Terms.after(group.terms.ofMasters))
    case nil:
      guard session.isAlive, let record = group.peers[session.node].record, record.state != .master, !record.isClaiming
      else { return nil }
      return Release(incarnation: incarnation, term: record.term)
    }
  }
}
