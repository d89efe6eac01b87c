// The one way to become master: every election asks for its permits here, and takes the group once it has them all.

import Base
import Settings

extension Group {
  /// Whether this node is about to take the group, and has the peers leave it alone.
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

  /// Becomes master once all permits are there: the kernel gets the addresses, and the peers hear of it at once.
  /// Whether it did.
  ///
  /// - Parameters:
  ///   - start: When the predecessors by handover became master; nil without a handover.
  ///   - oldMaster: The node that has lost the group, in a takeover.
  mutating func promote(
    term: UInt64,
    because reason: Reason,
    masterSince start: Instant? = nil,
    displacing oldMaster: Int? = nil,
    after needed: [Permit] = [.hook],
    _ context: Context,
    _ outbox: inout Outbox
  ) -> Bool {
    for permit in [.majority(term)] + needed where !obtain(permit, for: reason, context, &outbox) { return false }
    // A node in maintenance takes back what its successor dropped, in spite of an earlier refusal.
    promotion.permits.forgetRefusals()
    delivery.takeBack(settings.name, context, &outbox)
    if let missing = addresses.missing {
      outbox.journal(.addressesDropped(group: settings.name, missing, node: context.names[context.here]))
    }
    terms.take(term)
    // A stand-in that has to leave passes its role on.
    let mayStandIn: Bool =
      if case .handedOverBy(_, let cause, _) = reason {
        cause.isForced && delivery.rideThrough.hasSeenStandIn(at: context.now)
      } else { true }
    if mayStandIn { delivery.rideThrough.noteTakeover(from: oldMaster, handovers, settings, peers, context, &outbox) }
    handovers.notePromotion()
    let operation: UInt64 = acquire(&outbox)
    delivery.rideThrough.notePromotion(because: reason, settings, context, &outbox)
    keepTerm(&outbox)
    var mastership = Mastership(since: start ?? context.now, phase: .acquiring(operation: operation))
    // After a drain the hooks here know of no change, but the successor's has run.
    if hooks.notified == .master { mastership.hookRun = MasterHookRun(at: context.now, dueAt: context.now) }
    become(.master(mastership), because: reason, context, &outbox)
    return true
  }

  /// Asks for a permit if that has not been done. Whether it is there.
  mutating func obtain(_ permit: Permit, for reason: Reason, _ context: Context, _ outbox: inout Outbox) -> Bool {
    switch permit {
    case .majority(let term): obtainMajority(in: term, context, &outbox)
    case .preVote(let better): obtainPreVote(of: better, context, &outbox)
    case .hook: obtainHook(for: reason, context, &outbox)
    }
  }

  /// A node that answers a pre-vote and is not master then will not become one before the pre-vote is settled. Of a
  /// node that does not hear this one any report must do.
  private mutating func obtainPreVote(of better: Set<Int>, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard !better.isEmpty else { return true }
    let start: Instant = promotion.permits.askPeers(since: context.now, &outbox)
    let isOpen: Bool = peers.lacksReport(context) { node, peer, status in
      better.contains(node) && !peer.hasAnswered(claimOf: start, status)
    }
    if isOpen { peers.request.send(context, &alarms, &outbox) }
    return !isOpen
  }

  private mutating func obtainHook(for reason: Reason, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let command = settings.hooks[.beforePromote] else { return true }
    if let answer = promotion.permits.hook { return answer == .granted }
    let (operation, until): (UInt64, Instant) = (operations.next(), context.now + command.timeout)
    promotion.permits.awaitHook(operation, until: until, &outbox)
    let transition = Transition(from: .backup, to: .master, term: terms.next, reason: reason)
    hooks.run(.beforePromote, operation, transition, of: id, &outbox)
    alarms.wait(for: .promotionHook, until: until, context)
    return false
  }

  /// Follows the `before-promote` hook's timeout and pause. Whether anything changed.
  mutating func reviewPromotionHook(_ context: Context, _ outbox: inout Outbox) -> Bool {
    let isAlone: Bool = promotion.permits.pause.refusal != nil && isAlone(context)
    return promotion.permits.reviewHook(isAlone: isAlone, settings, context, &alarms, &outbox)
  }

  /// Waits until the group may be asked for, taken or offered, if other groups go first. Whether they do.
  mutating func waitForSlot(of move: Pacer.Move, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard needsMajority || context.pacing > .zero else { return false }
    return promotion.waitForSlot(of: move, settings.safety, at: context.now, &outbox.pacer)
  }

  // MARK: The majority

  package var needsMajority: Bool { settings.safety == .quorum && voting.activation != .incomplete }

  /// Nil unless the group has `safety: quorum`.
  func quorum(_ context: Context) -> QuorumContext? { settings.safety == .quorum ? context.quorum : nil }

  /// Whether enough voters are heard for this node to be master. Asking without them would only keep votes from others.
  func hearsMajority(_ context: Context) -> Bool { !needsMajority || context.quorum?.hearsMajority(context) ?? true }

  /// Whether this node could be master now, as far as that is for others to say: voters, and the arbiter where it is
  /// needed.
  func isElectable(_ context: Context) -> Bool {
    hearsMajority(context) && !(needsMajority && context.quorum?.lacksArbiter(context) ?? false)
  }

  mutating func castVote(_ context: Context, _ outbox: inout Outbox) {
    let role: Voting.Role = isMaster ? .master : isClaiming ? .candidate(isOutbid: isOutbid(context)) : .voter
    voting.cast(as: role, settings.safety, &peers, context, &alarms, &outbox)
  }

  /// Asks for the arbiter's vote, and goes on asking.
  mutating func askArbiter(in term: UInt64) {
    let request: UInt64 = voting.arbiterVote?.claim ?? operations.next()
    voting.askArbiter(request, in: term)
  }

  /// Whether a majority lets this node have the group.
  private mutating func obtainMajority(in term: UInt64, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let quorum = quorum(context), needsMajority else {
      // There are no votes to leave to others any more.
      if promotion.permits.endWithdrawal() { outbox.isDirty = true }
      return true
    }
    guard hearsMajority(context) else {
      promotion.permits.stopAskingPeers(&outbox)
      return false
    }
    let readySince: Instant? = handover?.phase == .ready ? handover?.since : nil
    if readySince == nil, let end = promotion.permits.withdrawnUntil, alarms.wait(for: .vote, until: end, context) {
      return false
    }
    // A group that is handed over has waited for its slot on the old master.
    if promotion.permits.askedAt == nil, peers.offerer(context) == nil, waitForSlot(of: .takeover, context, &outbox) {
      return false
    }
    promotion.permits.endWithdrawal()
    let start: Instant = promotion.permits.askPeers(since: readySince ?? context.now, &outbox)
    castVote(context, &outbox)
    // A distant voter's vote is old when it arrives. The answers that renew it must be on their way by then.
    if quorum.voteTiming.isDistant { peers.request.send(context, &alarms, &outbox) }
    // The node that has this one's vote may have given its own to this one. A node that has just started has none to
    // give yet.
    if let holder = voting.promisedTo, holder != context.here {
      withdraw(requestOf: start, context, &outbox)
      return false
    }
    let count: Voting.Count = voting.count(since: start, peers, quorum, context)
    if count.isMajority { return true }
    if count.open > 0 { peers.request.send(context, &alarms, &outbox) }
    if quorum.arbiterVotes > 0, count.isUnwinnable { askArbiter(in: term) }
    promotion.permits.isRefused = count.isRefused
    if count.isRefused, count.isUnwinnable { withdraw(requestOf: start, context, &outbox) }
    return false
  }

  /// Gives the votes back after a detection time without a majority, since they may be split. Each node withdraws for a
  /// time of its own length, and the first one to return gets them all.
  private mutating func withdraw(requestOf start: Instant, _ context: Context, _ outbox: inout Outbox) {
    let detection: Duration = context.timing.detectionTime()
    if handover?.phase == .ready || alarms.wait(for: .vote, until: start + detection, context) { return }
    let end: Instant = context.now + detection * (context.here + 1)
    promotion.permits.withdraw(until: end, &outbox)
    voting.releaseArbiter()
    castVote(context, &outbox)
    alarms.wait(for: .vote, until: end, context)
  }
}
