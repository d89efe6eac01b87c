// A master holds the VIPs until it has a reason to give them up. It hands them over if a successor can be asked, and
// releases them at once if this host cannot serve them anyway.

import Base
import Health
import Heartbeats

extension Group {
  /// Applies a master's rules, depending on whether the VIPs are being added, held or removed.
  /// Docs/Design/Election.md#states
  mutating func decideMaster(_ phase: Mastership.Phase, _ pass: inout Pass) -> RuleResult {
    if decideAdvertising(&pass) == .changed { return .changed }
    switch phase {
    case .acquiring: return decideYielding(&pass) == .changed ? .changed : decideSilentKernel(&pass)
    case .releasing(_, let next, let retryAt):
      if let retryAt, pass.wait(for: .removalRetry, until: retryAt) == .over { release(next: next, &pass) }
      // In a handover the master serves until the VIPs are removed, so it may still have to yield to another master.
      guard case .handOver = next else { return decideSilentKernel(&pass) }
      if decideYielding(&pass) == .changed { return .changed }
      // With a drain it answers no ARP meanwhile, so the wait needs a bound. Giving up resets the connections, so its
      // kernel gets as much extra time as the successor's.
      guard delivery.keepsAddresses, !settings.delivery.isRouted else { return .settled }
      return decideSilentKernel(grace: Forwarder.timeout, &pass)
    case .holding(let holding):
      reviewAnnouncements(holding, &pass)
      if decideRepairing(holding.repairs, &pass) == .changed { return .changed }
      switch election {
      case .vrrp: return decideResigning(&pass)
      case .anycast: return decideWithdrawing(&pass)
      case .native:
        if decideYielding(&pass) == .changed || decideAfterSplitBrain(&pass) == .changed { return .changed }
        return decideLettingGo(&pass)
      }
    }
  }

  /// Adds the missing VIPs again once the pause is over. Docs/Design/Election.md#rank-and-eligibility
  private mutating func decideRepairing(_ repairs: Repairs, _ pass: inout Pass) -> RuleResult {
    guard let retryAt = repairs.retryAt, pass.wait(for: .repair, until: retryAt) == .over else { return .settled }
    state.updateHolding { $0.repairs.retryAt = nil }
    // A reload may have removed some of the missing VIPs from the group.
    let absent: [VirtualAddress] = servable.filter(repairs.missing.contains)
    if !absent.isEmpty { add(absent, &pass) }
    return .changed
  }

  /// Announces the VIPs when a scheduled round or a reminder is due. Docs/Design/Election.md#announcements
  private mutating func reviewAnnouncements(_ former: Mastership.Holding, _ pass: inout Pass) {
    var holding: Mastership.Holding = former
    let isAnnounced: Bool = settings.supports(.announce)
    // This node may be the one that is cut off, and without ride-through it resets every client that it draws away.
    if pass.now >= holding.announcements.next, holding.reminders.hasAnnounced, isAnnounced,
      settings.rideThrough == .zero, state.mastership?.isUnwitnessed == true,
      holding.reminders.askPeers(settings, &peers, &pass) == .pending
    {
      return state.enter(.holding(holding))
    }
    let isDue: Bool =
      holding.announcements.takeDue(at: pass.now)
      || isAnnounced && holding.reminders.review(settings, &peers, &pass) == .over
    if isDue, isAnnounced {
      pass.emit(.announce(group: id, servable, isFirst: former.announcements.isFirst))
      holding.reminders.noteAnnouncement(at: pass.now)
      holding.rounds &+= 1
      // This sets the alarm for the next reminder.
      _ = holding.reminders.review(settings, &peers, &pass)
    }
    if isDue || holding.reminders != former.reminders { state.enter(.holding(holding)) }
    pass.wait(for: .announcement, until: holding.announcements.next)
  }

  mutating func announceAnew(_ context: Context) {
    let wanted = settings.delivery.announcement
    state.updateHolding { $0.announcements = Announcements(from: context.now, wanted) }
  }

  /// Releases the group because the lease has ended, so that a backup may have taken over already.
  mutating func stepDown(because reason: Reason, _ pass: inout Pass) {
    if delivery.canSuspendDrain(settings) {
      delivery.suspendDrain(&pass)
    } else {
      endDrain(.aborted("the lease has ended"), &pass)
    }
    guard isMaster else { return }
    if needsLease { noteInterruption(&pass) }
    handovers.current = nil
    release(next: .backup(reason, hasYielded: false), &pass)
  }

  /// Releases the group because the kernel refuses the lease, without which this host cannot serve the VIPs.
  mutating func leaseRefused(_ cause: String, _ pass: inout Pass) {
    endDrain(.aborted(cause), &pass)
    guard needsLease else { return }
    handovers.current = nil
    addresses.pause.refuse(because: cause, at: pass.now)
    release(next: .fault(.addressFailure(cause)), &pass)
  }

  // MARK: Reasons to give up the group

  /// Decides whether the master releases the group, hands it over or keeps it, depending on its eligibility.
  /// Docs/Design/Election.md#rank-and-eligibility
  private mutating func decideLettingGo(_ pass: inout Pass) -> RuleResult {
    let ineligibility: Ineligibility? = ineligibility(pass.context)
    if let ineligibility, ineligibility.isImmediate || isDemoted {
      if ineligibility.endsWithHiccup { noteInterruption(&pass) }
      handovers.current = nil
      release(next: .fault(ineligibility), &pass)
      return .changed
    }
    guard handover == nil else { return .settled }
    for peer in peers { pass.wait(for: .successorPause, until: peer.refusedUntil) }
    if let former = state.mastership?.keptThough, ineligibility?.isOfProbe != true {
      state.updateMastership { ($0.keptThough, $0.keepsUnhealthy) = (nil, false) }
      reason = .recovered(from: former)
      pass.tellPeers()
    }
    guard let ineligibility else { return decidePlannedMove(&pass) }
    switch ineligibility {
    case .leaving, .notParticipating, .probePending, .probeFailing: return decideLeaving(for: ineligibility, &pass)
    case .heldElsewhere:
      release(next: .backup(.ineligible(ineligibility), hasYielded: true), &pass)
      return .changed
    case .maintenance:
      // Without a successor the VIPs stay, since maintenance must not take them from the clients.
      guard let successor = equalSuccessor(pass.context) else { return .settled }
      return offer(to: successor, cause: .maintenance, &pass)
    case .ownAddressLost, .unreachable, .linkDown, .linkFading, .addressFault, .addressFailure, .holdDown,
      .promotionRefused, .vrrpUnavailable, .awaitsOperator, .superseded:
      return decidePlannedMove(&pass)
    }
  }

  /// Decides whether an ineligible master hands the group over, keeps it or releases it.
  /// Docs/Design/Election.md#rank-and-eligibility and Docs/Design/Election.md#moves-for-a-probe
  private mutating func decideLeaving(for ineligibility: Ineligibility, _ pass: inout Pass) -> RuleResult {
    if let successor = urgentSuccessor(pass.context) {
      if ineligibility.isOfProbe, waitForFollowingFailure(.failure, before: successor, &pass) == .pending {
        // The operator and an old master that is back from a hiccup do not wait.
        let moves: [RequestedMove] = peers.indices.compactMap {
          move(requestedBy: $0, followsRanks: false, pass.context)
        }
        return moves.first.map { offer(to: $0.successor, cause: $0.cause, &pass) } ?? .settled
      }
      // The successor's service is down too, so this node probes again before a move: its own service may recover as
      // soon.
      if ineligibility.isOfProbe, peers.isRestarting(successor) { probes.recheck.hasWaited = true }
      if case .probeFailing = ineligibility, needsRecheck(before: successor, pass.context),
        recheck(.failure, before: successor, &pass) == .pending
      {
        return .settled
      }
      return offer(to: successor, cause: ineligibility.cause, &pass)
    }
    if let (keeper, cause) = unhealthySuccessor(for: ineligibility, pass.context) {
      let isForProbe: Bool = cause == .probe || cause == .degraded
      if !isForProbe || recheck(cause == .probe ? .failure : .weight, before: keeper, &pass) == .over {
        return offer(to: keeper, cause: cause, &pass)
      }
    }
    let drainEnds: Instant? = delivery.endOfDrainTakenBack(drainRules(after: .shutdown, pass.context))
    if pass.wait(for: .drain, until: drainEnds) == .pending { return .settled }
    probes.recheck.hasWaited = ineligibility.isOfProbe
    if mayStay(though: ineligibility, pass.context) {
      stay(though: ineligibility, &pass)
      return .settled
    }
    if ineligibility.isOfProbe, !probes.undecided(pass.context).isEmpty { return .settled }
    // If no other node could take over, the master keeps the group until the probe has failed `fall` times.
    if ineligibility.isOfProbe, awaitsFall, !peers.hasEligibleNode(pass.context) { return .settled }
    release(next: .fault(ineligibility), &pass)
    return .changed
  }

  private var awaitsFall: Bool {
    probes.culprit.map { $0.judgement.awaitsFall && !$0.specification.kind.asksRole } ?? false
  }

  /// Whether both nodes must probe again before the move, since the successor may share the failure or it may be about
  /// to end. A crash of the service moves the group at once, unless there was no successor at that time or the
  /// successor's service is down too.
  private func needsRecheck(before successor: Int, _ context: Context) -> Bool {
    guard let probe = probes.culprit, !probe.specification.kind.asksRole,
      settings.whenAllFail == .keep || awaitsFall
    else { return false }
    return probes.recheck.hasWaited || !probe.judgement.hasBypassedFall
  }

  /// Whether the group stays here although this node's service is unhealthy: peers are heard, and each is ineligible or
  /// still in init. A node that hears no peer cannot tell a common failure from its own isolation, and releases the
  /// group, unless it is a last resort, or already keeps it because the peers were unhealthy too.
  func mayStay(though ineligibility: Ineligibility, _ context: Context) -> Bool {
    guard settings.whenAllFail == .keep, ineligibility.isOfProbe else { return false }
    // A node that drains is healthy, and takes the group back even in maintenance.
    guard peers.drainers(context).isEmpty else { return false }
    let isKept: Bool =
      state.mastership?.keepsUnhealthy == true || isEntitled(context)
      || ownership.isInterrupted && ownership.record.service == .keeping
      || !probes.postponed(context).isEmpty
    let others = peers.liveMembers(of: settings, context)
    return (isKept || !others.isEmpty)
      && others.allSatisfy { node in
        peers[node].record.map { !$0.isEligible || $0.state == .initial } ?? isKept
      }
  }

  /// Keeps the group although this master is ineligible, and logs and reports the cause.
  private mutating func stay(though ineligibility: Ineligibility, _ pass: inout Pass) {
    let isUnhealthy: Bool = !probes.hasOnlyTroubles
    state.updateMastership { $0.keepsUnhealthy = isUnhealthy }
    guard case .master(let mastership) = state, mastership.keptThough != ineligibility else { return }
    if mastership.keptThough == nil { pass.journal(.group(settings.name, .kept(though: ineligibility))) }
    state.updateMastership { $0.keptThough = ineligibility }
    reason = .keptThough(ineligibility)
    pass.tellPeers()
  }

  /// Makes this node and the successor run their probes again. Returns `.over` once the results confirm that the
  /// successor is healthier.
  private mutating func recheck(_ occasion: Recheck.Occasion, before successor: Int, _ pass: inout Pass) -> Wait {
    guard waitForFollowingFailure(occasion, before: successor, &pass) == .over else { return .pending }
    // With `peers: both`, a successor may still be eligible although it shares the failure.
    let health: GroupHealth = peers[successor].record?.isEligible == true ? probes.health : probes.ownHealth
    return probes.recheck.prepareMove(of: id, for: occasion, to: successor, health, peers, &pass)
  }

  /// Returns `.pending` while the only reasons for a move are failures that follow the VIP, or may turn out to.
  /// Docs/Design/Election.md#a-failure-that-follows-the-vip
  private mutating func waitForFollowingFailure(_ occasion: Recheck.Occasion, before successor: Int, _ pass: inout Pass)
    -> Wait
  {
    let postponed: [String: Instant] = probes.postponed(pass.context)
    let waiting: [String] = probes.undecided(pass.context) + postponed.keys
    guard !waiting.isEmpty else { return .over }
    let rest: GroupHealth = probes.ownHealth.leavingOut(waiting)
    let base: Int = settings.priorities[pass.here] ?? 0
    let isWorse: Bool = base - rest.effectivePriority(base: base) > peers[successor].record?.lostPoints ?? 0
    guard rest.isEligible, occasion == .failure || !isWorse else { return .over }
    guard !postponed.isEmpty else { return .pending }
    probes.recheck.hasWaited = true
    return pass.wait(for: .recheck, until: postponed.values.min())
  }

  // MARK: Planned moves

  private struct RequestedMove {
    let successor: Int
    let cause: HandoverCause
    /// Whether the move rests on priorities, which a failing probe may have lowered.
    var needsRecheck = false
  }

  /// Offers the group to a later primary, to a node that asks for it, or to one that serves clients better.
  /// Docs/Design/Election.md#preemption and Docs/Design/Election.md#ride-through
  private mutating func decidePlannedMove(_ pass: inout Pass) -> RuleResult {
    if decideLaterPrimary(&pass) == .changed { return .changed }
    // Ranks never move a group that follows a primary database: a second primary is probably a stale one that has
    // returned.
    let followsRanks: Bool =
      pass.wait(for: .session, until: delivery.bgpSessions.graceEnds) == .over && !settings.followsPrimary
      && !ownership.isProvisional
    for node in peers.indices {
      guard let move = move(requestedBy: node, followsRanks: followsRanks, pass.context) else { continue }
      if move.needsRecheck, recheck(.weight, before: move.successor, &pass) == .pending { continue }
      return offer(to: move.successor, cause: move.cause, &pass)
    }
    guard followsRanks else { return .settled }
    let successor: Int? = successorForStaleProbe(pass.context)
    if probes.stale.review(hasSuccessor: successor != nil, masterSince: since, at: pass.now) == .over, let successor {
      return offer(to: successor, cause: .degraded, &pass)
    }
    return decideBetterSuccessor(&pass)
  }

  /// Returns the move that a peer requests, for itself or on behalf of the operator. Nil if it requests none, or the
  /// move is not allowed.
  private func move(requestedBy node: Int, followsRanks: Bool, _ context: Context) -> RequestedMove? {
    guard let phase = peers[node].record?.handover, phase == .request || phase == .demand,
      // A request from an earlier term is obsolete, even if the peer's withdrawal was never received.
      let record = peers.report(of: node, context), record.term >= terms.current
    else { return nil }
    if record.cause == .returned {
      return followsRanks && grantsReturn(to: node, context) ? RequestedMove(successor: node, cause: .returned) : nil
    }
    if phase == .demand {
      guard let successor = context.ids.firstIndex(of: record.handoverPeer), successor != context.here,
        peers.canSucceed(successor, byOperator: true, context), !isLessAble(successor, context),
        missingAddresses(on: successor, context) == nil
      else { return nil }
      return RequestedMove(successor: successor, cause: .operator)
    }
    guard record.handoverPeer == context.ids[context.here], peers.canSucceed(node, context), isLossless(node, context)
    else { return nil }
    if record.cause == .hiccup {
      guard ownership.standsIn(for: context.ids[node]), !isLessAble(node, context) else { return nil }
      return RequestedMove(successor: node, cause: .hiccup)
    }
    let own: Rank = ownRank(context)
    guard followsRanks, !isChosen, !probes.holdsFailback,
      let rank = peers.eligibleRank(of: node, context),
      rank.outranks(master: own)
    else { return nil }
    let cause: HandoverCause = causeOfFailback(to: node, rank, context)
    if cause == .preempted, context.outdatedNodes.contains(node) { return nil }
    return RequestedMove(successor: node, cause: cause, needsRecheck: rank.lacking >= own.lacking)
  }

  /// Returns the real cause of a move that a backup has requested. A backup asks whenever it outranks the master, which
  /// may be due to a fault of the master and not to the configured priorities.
  private func causeOfFailback(to node: Int, _ rank: Rank, _ context: Context) -> HandoverCause {
    if isBetterRouted(node, context) { return .unrouted }
    if rank.lacking < lacking(context) { return .coverage }
    let healthy = Rank(
      priority: health.priorityIfPassing(base: settings.priorities[context.here] ?? 0),
      address: context.addresses[context.here]
    )
    return Rank(priority: rank.priority, address: rank.address) > healthy ? .preempted : .degraded
  }

  /// Whether failing probes have cost the node less priority than they have cost this one. If not, a move to that node
  /// would be a plain failback.
  func isHealthier(_ node: Int, _ context: Context) -> Bool {
    peers[node].record.map { $0.lostPoints < lostPoints(context) } ?? false
  }

  private func isBetterRouted(_ node: Int, _ context: Context) -> Bool {
    reachability(context).isBehind(reachability(of: node, context))
  }

  /// Offers the group to a node that can serve more or is healthier, with or without `preempt`.
  /// Docs/Design/Election.md#unavailable-addresses and Docs/Design/Election.md#moves-for-a-probe
  private mutating func decideBetterSuccessor(_ pass: inout Pass) -> RuleResult {
    let own: Rank = ownRank(pass.context)
    guard own.lacking > 0 || own.missingBGPSessions > 0 || lostPoints(pass.context) > 0 else { return .settled }
    if let (node, rank) = equalSuccessor(above: own, pass.context) {
      let graceEnds: Instant? = delivery.bgpSessions.graceEnds(behind: peers[node].record, pass.context)
      if rank.lacking < own.lacking || graceEnds != nil && pass.wait(for: .session, until: graceEnds) == .over {
        return offer(to: node, cause: isBetterRouted(node, pass.context) ? .unrouted : .coverage, &pass)
      }
    }
    guard let node = healthierSuccessor(than: own, pass.context), recheck(.weight, before: node, &pass) == .over else {
      return .settled
    }
    return offer(to: node, cause: .degraded, &pass)
  }

  /// Returns the best successor that would serve the group without any loss, if it outranks this node.
  private func equalSuccessor(above own: Rank, _ context: Context) -> (node: Int, rank: Rank)? {
    guard let node = equalSuccessor(context), let rank = peers.eligibleRank(of: node, context), rank > own else {
      return nil
    }
    return (node, rank)
  }

  /// The node that should have the group because failing probes have lowered this node's priority.
  private func healthierSuccessor(than own: Rank, _ context: Context) -> Int? {
    guard lostPoints(context) > 0 else { return nil }
    if let (node, rank) = equalSuccessor(above: own, context) {
      return rank.outranks(master: own) && isHealthier(node, context) ? node : nil
    }
    // A failing probe justifies a successor that lacks some VIPs in its configuration or has a `Handicap`.
    guard let node = peers.bestSuccessor(context), let rank = peers.eligibleRank(of: node, context),
      rank.lacking <= own.lacking, rank.missingBGPSessions <= own.missingBGPSessions,
      (rank.priority, rank.address) > (own.priority, own.address), isHealthier(node, context)
    else { return nil }
    return node
  }
}
