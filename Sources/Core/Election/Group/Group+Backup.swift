// A backup watches the master, and takes over when there is none.
//
// The highest-ranked live node takes over at once. Each lower rank waits a little longer, so that a better one can be
// seen doing it first. There is no skew: rank, not chance, decides. A returning node that outranks the master asks for
// the group and never grabs it. Docs/Design/Election.md#takeover says why no two take over at once where nothing is
// lost.

import Base
import Settings

extension Group {
  /// Applies a backup's rules: answers handover offers, tracks the master, and takes over when there is none.
  /// Docs/Design/Election.md#states
  mutating func decideBackup(_ pass: inout Pass) -> RuleResult {
    let ineligibility: Ineligibility? = ineligibility(pass.context)
    // A stopping node stays a backup while it drains, so that it can take the group back.
    if let ineligibility, ineligibility.isFault, !isDraining {
      become(faulty: ineligibility, &pass)
      return .changed
    }
    let master: Int? = peers.incumbent(pass.context)
    if let master { addresses.missing = peers.missingAddresses(on: pass.here, of: master, settings) }
    let isCandidate: Bool = mayTakeOver(though: ineligibility, pass.context)
    if !isCandidate || master != nil && peers.offerer(pass.context) == nil { promotion.permits.drop(&pass) }
    if decidePromotionHook(&pass) == .changed { return .changed }
    if ineligibility == nil {
      if decideAccepting(&pass) == .changed { return .changed }
      if asksVotersForRelease(pass.context) { return .settled }
      answerOffers(&pass)
    } else {
      refuseOffers(&pass)
    }
    guard let master else { return decideVacancy(isCandidate: isCandidate, &pass) }
    handovers.lastMaster = master
    promotion.permits.stopAskingPeers(&pass)
    noteMaster()
    reviewPreemption(of: master, ineligibility, &pass)
    return .settled
  }

  /// Whether this node may take over: it is eligible, or it may take back a group that it has just held despite being
  /// ineligible.
  private func mayTakeOver(though ineligibility: Ineligibility?, _ context: Context) -> Bool {
    ineligibility == nil || mayTakeBack(ineligibility, context) || mayTakeBackDrained(context)
      || resumesIneligible(context)
  }

  /// Whether the group has been released to this node, which still waits for its majority.
  func asksVotersForRelease(_ context: Context) -> Bool {
    quorum(context) != nil && isClaiming && peers.indices.contains { peers.openRelease(of: $0, terms, context) != nil }
  }

  /// Records that the group has a master, so that the rank delays start from zero when that master is lost.
  private mutating func noteMaster() {
    addresses.takeEarlyConflict()
    state.updateBackup { $0.masterlessSince = nil }
  }

  // MARK: Takeover

  /// Handles a group of which no live node reports being master. Docs/Design/Election.md#takeover
  private mutating func decideVacancy(isCandidate: Bool, _ pass: inout Pass) -> RuleResult {
    if handover?.phase == .request { handovers.current = nil }
    if election.ping?.isBlocked == true {
      // A master that is not heard still answers pings.
      promotion.permits.drop(&pass)
      noteMaster()
      return .settled
    }
    if isCandidate, decideForeignOwner(&pass) == .changed { return .changed }
    let isNew: Bool = state.backup?.masterlessSince == nil
    if isNew { state.updateBackup { $0.masterlessSince = pass.now } }
    // This node does not take over while its own release is pending, since the successor is about to become master.
    guard isCandidate, handover?.phase != .release, election.ping?.holdsBack != true,
      pass.wait(for: .catchUp, until: pass.context.catchUpUntil) == .over
    else { return .settled }
    reviewContest(isNew: isNew, &pass)
    return decideTakeover(&pass)
  }

  /// Updates which higher-ranked nodes this one waits for, and for how long at most. Docs/Design/Election.md#takeover
  ///
  /// - Parameter isNew: Whether the group has lost its master only now.
  private mutating func reviewContest(isNew: Bool, _ pass: inout Pass) {
    guard var backup = state.backup, let start = backup.masterlessSince else { return }
    let goesFirst: Bool = isDraining || precedence(pass.context) != nil
    // The pre-vote skips a peer that has never reported. It may be master, so even a node that goes first waits for it.
    let better: [Contender] = peers.contenders(above: ownRank(pass.context), in: settings, pass.context).filter {
      !goesFirst || !peers[$0.node].knowsGroup(pass.context.peers[$0.node])
    }
    // The time in which this node could not have taken over itself does not count as waiting for others.
    backup.electableSince = hearsMajority(pass.context) ? backup.electableSince ?? pass.now : nil
    let waitingSince: Instant = max(contendsSince(as: backup, otherwise: start), backup.electableSince ?? pass.now)
    // The backups' timeouts expire in the order of their ranks, so that no two take over at once.
    var end: Instant = waitingSince + timeout(pass.context) + pass.context.rankDelay * better.count
    if !isNew, let former = backup.timeoutEnds { end = max(end, former) }
    backup.timeoutEnds = end
    let isOverdue: Bool = pass.wait(for: .timeout, until: end) == .over
    backup.contest.update(
      isOverdue ? [] : contenders(among: better, backup.contest.contenders, isNew: isNew),
      at: pass.now
    )
    state = .backup(backup)
  }

  /// Since when this node has been eligible while the group has had no master. `otherwise` stands for either time if
  /// that has not begun.
  func contendsSince(as backup: Backup, otherwise: Instant) -> Instant {
    max(backup.masterlessSince ?? otherwise, promotion.candidacy?.since ?? otherwise)
  }

  func obstacleToTakeover(as backup: Backup, _ context: Context) -> TakeoverObstacle? {
    let isOverdue: Bool = backup.isOverdue(at: context.now)
    if let end = resumerEnds(context), context.now < end { return .lastMaster(until: end) }
    if !isOverdue, precedence(context) == nil, peers.hasDrainer(since: delivery.runningDrain?.term, context) {
      return .drainer
    }
    let earliest: Instant = earliestTakeover(context)
    let vacancy: Instant = (backup.masterlessSince ?? context.now) + handoverTimeout(context)
    let turn: Instant =
      max(vacancy, earliest, backup.contest.since) + context.rankDelay * backup.contest.contenders.count
    if context.now < turn { return .turn(at: turn) }
    if isOverdue { return nil }
    let asked: Set<Int> = preVoters(of: backup, context)
    let lacksReport: Bool = peers.lacksReport(context) { node, peer, _ in
      !asked.contains(node) && !peer.hasSpoken(since: earliest) && awaits(peer, since: turn, context)
    }
    if lacksReport { return .missingReport }
    return isOutbid(context) ? .rivalClaim : nil
  }

  /// The nodes that must answer this node's claim before it takes over.
  private func preVoters(of backup: Backup, _ context: Context) -> Set<Int> {
    guard !backup.isOverdue(at: context.now) else { return [] }
    // Clients wait for a new primary. Asking every node takes one round trip, which is shorter than waiting for
    // reports.
    if settings.followsPrimary { return Set(peers.indices.filter { context.peers[$0].isAlive }) }
    // A resuming last master goes before all ranks, so it needs the pre-vote of every live member.
    let members: [Int] = precedence(context) == nil ? [] : peers.liveMembers(of: settings, context)
    return Set(backup.contest.contenders.map(\.node) + members)
  }

  /// Takes over the group, or waits until the `TakeoverObstacle` is gone. Docs/Design/Election.md#takeover
  private mutating func decideTakeover(_ pass: inout Pass) -> RuleResult {
    guard let backup = state.backup else { return .settled }
    switch obstacleToTakeover(as: backup, pass.context) {
    case nil: return takeOver(asking: preVoters(of: backup, pass.context), &pass)
    case .lastMaster(let end)?:
      pass.wait(for: .rankDelay, until: end)
      fallthrough
    case .drainer?:
      // The claim is kept during an offer, because `before-promote` may already be running for that handover.
      if peers.offerer(pass.context) == nil { promotion.permits.drop(&pass) }
    case .turn(let time)?:
      pass.wait(for: .rankDelay, until: time)
      promotion.permits.stopAskingPeers(&pass)
      // A contender that is heard again may not outrank this node after all, so its report is requested.
      let isRankUnknown: Bool = peers.lacksReport(pass.context) { node, peer, _ in
        peer.record == nil && backup.contest.contenders.contains { $0.node == node }
      }
      if isRankUnknown { peers.request.send(&pass) }
    case .missingReport?:
      promotion.permits.stopAskingPeers(&pass)
      peers.request.send(&pass)
    case .rivalClaim?: promotion.permits.drop(&pass)
    }
    return .settled
  }

  /// Takes a group without a master, once the pre-vote and `before-promote` allow it.
  mutating func takeOver(asking preVoters: Set<Int>, _ pass: inout Pass) -> RuleResult {
    // With a quorum, the rate limit on moves is applied later, when the node asks for votes.
    if !needsMajority, !isClaiming, waitForSlot(of: .takeover, &pass) == .pending { return .settled }
    return promote(
      term: terms.next,
      because: takeoverReason(pass.context),
      displacing: handovers.lastMaster,
      after: [.preVote(of: preVoters), .hook],
      &pass
    )
  }

  /// The longest time to wait for other live nodes to take the group or to report on it. It exceeds what all of them
  /// need in turn, including their hooks, so a node that blocks the takeover for longer is faulty.
  package func timeout(_ context: Context) -> Duration {
    max(.seconds(10), (context.timing.rankDelay * 2 + settings.hookTimeout) * peers.count)
  }

  /// Returns the earliest time at which this node may take over. After it has become eligible or changed its rank, it
  /// waits until the peers can have heard of that and replied. After a link has returned or a reload has added a node,
  /// it waits until a master that was unreachable before can have been heard.
  private func earliestTakeover(_ context: Context) -> Instant {
    let others = peers.members(of: settings, context)
    let unheard = others.filter { !context.peers[$0].isAlive }
    var end = since
    if let candidacy = promotion.candidacy, unheard.count < others.count, !settings.followsPrimary {
      end = candidacy.rankedSince + max(context.roundTrip * 2, Timing.candidacy)
    }
    for peer in unheard {
      for start in [addresses.availability.linkReturnedAt, peers[peer].joinedAt] {
        if let start { end = max(end, context.silenceCounts(from: start)) }
      }
    }
    return end
  }

  /// How long to wait for a new master after the old one has reported a handover or shut down. The old master's report
  /// may arrive before its successor's.
  private func handoverTimeout(_ context: Context) -> Duration {
    guard let former = handovers.lastMaster, !settings.followsPrimary else { return .zero }
    let timeout = Timing.handoverTimeout + context.roundTrip * 2
    let status = context.peers[former]
    // A master that shut down has handed over if it could, so its successor's report may still be on the way.
    guard status.isAlive else { return status.death == .shutdownNotice ? timeout : .zero }
    // A higher term reveals a handover: a release carries the next term, while any other way of leaving keeps the term.
    return peers[former].record.map { $0.term > terms.ofMasters } ?? false ? timeout : .zero
  }

  /// Whether this node may take back a group that it has just handed over, although it is in maintenance or
  /// `handover-only`. If the successor fails at once and no other node is eligible, that prevents an outage. The term
  /// rules out nodes that handed the group to the same successor earlier.
  private func mayTakeBack(_ ineligibility: Ineligibility?, _ context: Context) -> Bool {
    // A successor whose kernel is silent is the last to fail.
    let window: Duration = context.kernelTimeout + Timing.takeBackGrace + Timing.phaseDeadline + settings.hookTimeout
    guard ineligibility?.allowsTakingBack == true, !context.isHeldDown, case .backup(let backup) = state,
      let successor = backup.successor, terms.current == terms.handedOver,
      handovers.lastMaster.map({ context.names[$0] == successor }) ?? true,
      context.now - max(since, handovers.unaccepted?.at ?? since) < window
    else { return false }
    return peers.indices.allSatisfy { node in
      !context.peers[node].isAlive || peers[node].record?.isEligible == false
    }
  }

  /// The higher-ranked nodes to wait for. A node that came up after the hook started is left out: it has heard this
  /// node's claim and lets it finish. One that still has not reported stays, since the hook may have run for an offer.
  private func contenders(among better: [Contender], _ known: [Contender], isNew: Bool) -> [Contender] {
    guard promotion.permits.hook != nil, !isNew else { return better }
    return better.filter { one in known.contains { $0.node == one.node && ($0.rank != nil || $0 == one) } }
  }

  private func takeoverReason(_ context: Context) -> Reason {
    // A rival that was found deaf while this node was still master has never been noted as the last master.
    let deafMaster: Int? = peers.indices.first { peers[$0].isDeaf && peers[$0].record?.state == .master }
    guard let former = handovers.lastMaster ?? deafMaster else { return .noMaster }
    let name = context.names[former]
    guard context.peers[former].isAlive else {
      return context.peers[former].death.map { Reason(death: $0, of: name) } ?? .noMaster
    }
    if peers[former].isDeaf, let start = peers[former].quietSince {
      return .masterDeaf(node: name, for: context.now - start)
    }
    if peers[former].hasRestarted { return .masterRestarted(node: name) }
    // A former master without a report has only just been heard again, and may no longer have the group configured.
    return peers[former].record == nil ? .noMaster : .masterReleased(node: name)
  }

}
