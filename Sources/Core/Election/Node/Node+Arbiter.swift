// An external arbiter, such as etcd, replaces a witness. The arbiter and one node form a majority, and so do all nodes
// together. The arbiter is asked only when the nodes alone form no majority: when a node is silent, or two nodes want
// the same group. So planned moves never wait for the arbiter, and a host that dies usually holds no arbiter vote that
// would have to expire first.

import Base
import Etcd
import Heartbeats
import Settings

extension Node {
  var arbiterDispute: ArbiterDispute? { quorumState.arbiter.dispute(sessions, settingsIndex.members) }

  /// The number of votes that the arbiter casts. While nodes may be using different etcd clusters, it casts only as
  /// many as all nodes together lack for a majority.
  var arbiterVotes: Int {
    arbiterDispute == nil ? settings.arbiterVotes : max(settings.majority - settings.nodes.count, 0)
  }

  /// Re-evaluates all groups when the nodes begin or cease to disagree on which etcd cluster is the arbiter.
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
      // A group that found the etcd lease nearly expired waits only for this renewal, so all groups are then
      // re-evaluated.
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

  /// Releases a group whose arbiter vote went to another node, unless a majority of nodes still grants it. Keeping the
  /// group would cost this node's other groups their shared quorum lease.
  private mutating func yieldToArbiter(_ index: Int, _ turn: inout Turn) {
    guard groups[index].needsLease, groups[index].needsMajority,
      grantedByNodes(groups[index]).map({ $0 <= turn.now }) ?? true
    else { return }
    let reason = noMajority(at: turn.now, groups[index].support(of: settings.here))
    update([index], &turn) { $0.stepDown(because: reason, &$1) }
  }

  /// Asks for the arbiter's vote when the peers' votes are overdue and the quorum lease has just enough time left.
  mutating func callArbiter(_ turn: inout Turn) {
    guard settings.arbiter != nil, let end = lease.quorumEnds, end - turn.now <= voteTiming.arbiterReserve else {
      return
    }
    let context: Context = context(at: turn.now)
    for index in groups.indices where groups[index].needsLease && groups[index].needsMajority {
      claimArbiter(for: index, context, &turn)
    }
  }

  /// Asks for the arbiter's vote for a group that this node holds.
  mutating func claimArbiter(for index: Int, _ context: Context, _ turn: inout Turn) {
    let term = groups[index].terms.current
    guard groups[index].voting.arbiterVote?.term != term else { return }
    groups[index].withPass(context, &turn.outbox) { $0.askArbiter(in: term, &$1) }
    recount(index, &turn)
  }

  /// Returns the arbiter's vote for each group that a majority of nodes alone has granted for a while.
  mutating func spareArbiter(_ turn: inout Turn) {
    guard settings.arbiter?.onLoss == .keep else { return }
    for index in groups.indices where groups[index].voting.arbiterVote != nil && groups[index].isMaster {
      let isSpare = grantedByNodes(groups[index]).map { end in lease.quorumEnds.map { $0 <= end } ?? true } ?? false
      if groups[index].voting.releaseArbiter(ifSpare: isSpare, at: turn.now) { recount(index, &turn) }
    }
  }

  /// Sends the list of wanted votes to the arbiter when that list has changed.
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

  /// Returns the terms of a group that a peer is known to have released, or nil if none are known. A peer that has shut
  /// down has released all terms. A live peer has released the terms below the one in which it reports not being
  /// master. After a death notice the agent may only have hung, so only the terms that it was heard to hold count as
  /// released, and not its later claims.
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
