// The only way to become master. Every election protocol obtains its permits here (quorum, pre-vote and
// `before-promote`), and takes the group once it has them all.

import Base
import Heartbeats
import Settings

extension Group {
  /// Whether this node is about to take the group, and asks its peers not to take it.
  var isClaiming: Bool { promotion.permits.isClaiming }

  /// Whether another node's claim takes precedence: the first claimant wins, or the higher-ranked if both claim.
  func isOutbid(_ context: Context) -> Bool {
    // An ineligible claimant withdraws as soon as it hears of an eligible node, unless it is master by then.
    let hasKeeper: Bool = peers.indices.contains { node in
      guard context.peers[node].isTwoWay, let record = peers[node].record, record.isClaiming else { return false }
      return peers.canKeep(node, context) || record.resumes != nil && !record.isEligible && promotion.candidacy != nil
    }
    if publicState == .backup, hasKeeper { return true }
    guard let rank = peers.bestClaimant(context) else { return false }
    return !isClaiming || rank > ownRank(context)
  }

  /// Becomes master once all permits are granted: adds the VIPs and tells the peers at once.
  ///
  /// - Parameters:
  ///   - start: In a handover, when the first master in the unbroken chain of handovers began to serve. Otherwise nil.
  ///   - oldMaster: The node that has lost the group, in a takeover.
  mutating func promote(
    term: UInt64,
    because reason: Reason,
    masterSince start: Instant? = nil,
    displacing oldMaster: Int? = nil,
    after needed: [Permit] = [.hook],
    _ pass: inout Pass
  ) -> RuleResult {
    for permit in [.majority(term)] + needed where obtain(permit, for: reason, &pass) == .pending { return .settled }
    // Earlier refusals are cleared, since a node in maintenance can get here in spite of them when its successor fails.
    promotion.permits.forgetRefusals()
    delivery.takeBack(settings.name, &pass)
    if let missing = addresses.missing {
      pass.journal(.group(settings.name, .addressesDropped(missing, node: pass.context.names[pass.here])))
    }
    let hookRun: MasterHookRun? = hookRunAtPromotion(pass.context)
    let resumes: Bool = ownership.isOwner && ownership.isInterrupted
    terms.take(term)
    takeOwnership(because: reason, after: oldMaster, &pass)
    handovers.notePromotion()
    hooks.notePromotion(resumes: resumes)
    let operation: UInt64 = acquire(&pass)
    if case .handedOverBy(_, .hiccup, _) = reason {
      pass.journal(.group(settings.name, .rideThrough(node: pass.context.names[pass.here], .returned(after: nil))))
    }
    ownership.setAwaiting(false, settings, &pass)
    keepTerm(&pass)
    var mastership = Mastership(since: start ?? pass.now, phase: .acquiring(operation: operation))
    mastership.hookRun = hookRun
    mastership.isResumed = resumes
    if case .native = election, !resumes {
      // A master that has announced its end is known to be gone.
      mastership.isUnwitnessed =
        oldMaster.map { pass.context.peers[$0].silentSince != nil } ?? !pass.context.peers.contains(where: \.isAlive)
    }
    become(.master(mastership), because: reason, &pass)
    return .changed
  }

  /// Requests a permit to become master, unless it is already requested. Returns `.over` once it is granted.
  mutating func obtain(_ permit: Permit, for reason: Reason, _ pass: inout Pass) -> Wait {
    switch permit {
    case .majority(let term): obtainMajority(in: term, &pass)
    case .preVote(let better): obtainPreVote(of: better, &pass)
    case .hook: obtainHook(for: reason, &pass)
    }
  }

  /// Asks the given nodes for their pre-vote, and returns `.over` once all have answered. A node that answers and is
  /// not master will not take over until the pre-vote is settled. If a node cannot hear this one, any report counts as
  /// its answer.
  private mutating func obtainPreVote(of better: Set<Int>, _ pass: inout Pass) -> Wait {
    guard !better.isEmpty else { return .over }
    let start: Instant = promotion.permits.askPeers(since: pass.now, &pass)
    let isOpen: Bool = peers.lacksReport(pass.context) { node, peer, status in
      better.contains(node) && !peer.hasAnswered(claimOf: start, status) && awaits(peer, since: start, pass.context)
    }
    // A backup has been asking for the missing reports during its rank delay already.
    let firstAsked: Instant =
      state.backup.map { max($0.contest.since, contendsSince(as: $0, otherwise: start)) } ?? start
    let awaitsFirstReport: Bool =
      pass.now < firstAsked + Timing.firstReport && better.contains { mayBeUnreportedMaster($0, pass.context) }
    guard isOpen || awaitsFirstReport else { return .over }
    peers.request.send(&pass)
    return .pending
  }

  /// Whether a live member has this node's file, and so the group, but has not reported on it. Its answers to liveness
  /// checks may be all that gets through. With a quorum, the votes rule out a second master.
  private func mayBeUnreportedMaster(_ node: Int, _ context: Context) -> Bool {
    !needsMajority && settings.priorities[node] != nil && peers[node].record == nil && context.peers[node].isAlive
      && context.peers[node].fingerprint == context.fingerprint
  }

  /// Whether a report that is due since `start` is still waited for. A peer that takes no part in the group cannot be
  /// master, and gets one detection time: a witness's failure takes seconds to notice, and a peer that has dropped the
  /// group never answers.
  func awaits(_ peer: PeerRecord, since start: Instant, _ context: Context) -> Bool {
    if peer.record?.priority != 0 { return true }
    if context.now < start + context.timing.detectionTime(roundTrip: context.roundTrip) { return true }
    // A node that needs the silent peer's vote may be the deaf one itself, and its claim would hold up the others.
    let members: Int = peers.indices.count { context.peers[$0].isTwoWay && peers[$0].record?.priority != 0 }
    return needsMajority && context.quorum?.isMajority(withPeers: members) == false
  }

  private mutating func obtainHook(for reason: Reason, _ pass: inout Pass) -> Wait {
    guard let command = settings.hooks[.beforePromote] else { return .over }
    if let answer = promotion.permits.hook { return answer == .granted ? .over : .pending }
    let (operation, until): (UInt64, Instant) = (pass.nextOperation(), pass.now + command.timeout)
    promotion.permits.awaitHook(operation, until: until, &pass)
    let transition = Transition(from: .backup, to: .master, term: terms.next, reason: reason)
    hooks.run(.beforePromote, operation, transition, of: id, &pass)
    pass.wait(for: .promotionHook, until: until)
    return .pending
  }

  /// Treats a timeout of `before-promote` as a refusal, and ends the backoff after a refusal when it is due.
  /// Docs/Design/Election.md#rank-and-eligibility
  mutating func decidePromotionHook(_ pass: inout Pass) -> RuleResult {
    let isAlone: Bool = promotion.permits.pause.refusal != nil && isAlone(pass.context)
    return promotion.permits.expireHook(isAlone: isAlone, settings, &pass)
  }

  /// Applies the rate limit on moves. Returns `.pending` while this group has to wait for other groups to move first.
  mutating func waitForSlot(of move: Pacer.Move, _ pass: inout Pass) -> Wait {
    guard isPaced(pass.context) else { return .over }
    let safety: Safety = settings.safety
    return promotion.waitForSlot(&pass) { pacer, now in pacer.reserve(move, safety, at: now) }
  }

  /// The same for a handover. Groups go a few at a time, unless their clients suffer meanwhile.
  mutating func waitForHandoverSlot(cause: HandoverCause, _ pass: inout Pass) -> Wait {
    switch cause {
    case .operator: return .over
    case .shutdown, .maintenance, .preempted:
      // Where all moves are paced, that pace is the slower one.
      guard settings.delivery.virtualMAC != nil || !isPaced(pass.context) else { break }
      let price: Duration = Pacer.plannedPrice(of: settings)
      return promotion.waitForSlot(&pass) { pacer, now in pacer.reservePlanned(price, at: now) }
    default: break
    }
    return waitForSlot(of: .handover, &pass)
  }

  private func isPaced(_ context: Context) -> Bool { needsMajority || context.pacing > .zero }

  // MARK: The majority

  package var needsMajority: Bool { settings.safety == .quorum && voting.activation != .incomplete }

  /// Nil unless the group has `safety: quorum`.
  func quorum(_ context: Context) -> QuorumContext? { settings.safety == .quorum ? context.quorum : nil }

  /// Whether enough voters are heard for this node to become master. Without them, a request for votes would only keep
  /// those votes from other candidates.
  func hearsMajority(_ context: Context) -> Bool { !needsMajority || context.quorum?.hearsMajority(context) ?? true }

  /// Whether a quorum, if one is needed, is within reach: enough voters are heard, including the arbiter if necessary.
  func isElectable(_ context: Context) -> Bool {
    hearsMajority(context) && !(needsMajority && context.quorum?.lacksArbiter(context) ?? false)
  }

  mutating func reviewVote(_ pass: inout Pass) {
    let role: Voting.Role = isMaster ? .master : isClaiming ? .candidate(isOutbid: isOutbid(pass.context)) : .voter
    voting.cast(as: role, settings.safety, &peers, &pass)
  }

  /// Requests the arbiter's vote. The request stays active until the vote is released.
  mutating func askArbiter(in term: UInt64, _ pass: inout Pass) {
    let request: UInt64 = voting.arbiterVote?.claim ?? pass.nextOperation()
    voting.askArbiter(request, in: term)
  }

  /// Asks the voters until a majority lets this node have the group. Docs/Design/Quorum.md#votes-and-the-quorum-lease
  private mutating func obtainMajority(in term: UInt64, _ pass: inout Pass) -> Wait {
    guard let quorum = quorum(pass.context), needsMajority else {
      // The group needs no majority, so any backoff after a split vote ends.
      if promotion.permits.endWithdrawal() { pass.tellPeers() }
      return .over
    }
    guard hearsMajority(pass.context) else {
      promotion.permits.stopAskingPeers(&pass)
      return .pending
    }
    let readySince: Instant? = handover?.phase == .ready ? handover?.since : nil
    if readySince == nil, pass.wait(for: .vote, until: promotion.permits.withdrawnUntil) == .pending {
      return .pending
    }
    // Only a takeover waits for the rate limit on moves here. In a handover, the old master has already waited for it.
    if promotion.permits.askedAt == nil, peers.offerer(pass.context) == nil,
      waitForSlot(of: .takeover, &pass) == .pending
    {
      return .pending
    }
    promotion.permits.endWithdrawal()
    let start: Instant = promotion.permits.askPeers(since: readySince ?? pass.now, &pass)
    reviewVote(&pass)
    // A distant voter's vote is already old when it arrives, so the next request is sent without waiting for it.
    if quorum.voteTiming.isDistant { peers.request.send(&pass) }
    // This node has voted for another candidate, which may have voted for this one, so it backs off to break the tie. A
    // node that has just started has no vote to give yet.
    if let holder = voting.promisedTo, holder != pass.here {
      withdraw(requestOf: start, quorum.voteTiming, &pass)
      return .pending
    }
    let count: Voting.Count = voting.count(since: start, peers, quorum, pass.context)
    if count.isMajority { return .over }
    if count.open > 0 { peers.request.send(&pass) }
    if quorum.arbiterVotes > 0, count.isUnwinnable || quorum.voteTiming.isTooDistant { askArbiter(in: term, &pass) }
    promotion.permits.isRefused = count.isRefused
    if count.isRefused, count.isUnwinnable { withdraw(requestOf: start, quorum.voteTiming, &pass) }
    return .pending
  }

  /// Returns the votes after a round without a majority, since the vote may be split. Each node backs off for a
  /// different time, so the first to try again gets all votes.
  private mutating func withdraw(requestOf start: Instant, _ votes: VoteTiming, _ pass: inout Pass) {
    // A rival needs one round trip to free its vote and another to grant it.
    let round: Duration = max(pass.context.timing.detectionTime(), votes.roundTrip * 2)
    if handover?.phase == .ready || pass.wait(for: .vote, until: start + round) == .pending { return }
    let end: Instant = pass.now + round * (pass.here + 1)
    promotion.permits.withdraw(until: end, &pass)
    voting.releaseArbiter()
    reviewVote(&pass)
    pass.wait(for: .vote, until: end)
  }
}
