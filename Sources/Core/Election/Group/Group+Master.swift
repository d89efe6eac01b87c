// A master holds the addresses until it has a reason to let go, and lets go in the gentlest way that the reason allows:
// by a handover when a successor can be asked, at once when the addresses cannot answer here anyway.

import Base
import Heartbeats

extension Group {
  mutating func concludeMaster(_ phase: Mastership.Phase, _ context: Context, _ outbox: inout Outbox) -> Bool {
    if followRouter(context, &outbox) { return true }
    switch phase {
    case .acquiring:
      return considerYielding(context, &outbox) || considerSilentKernel(context, &outbox)
    case .releasing(_, let next, let retryAt):
      if let retryAt, !alarms.wait(for: .removalRetry, until: retryAt, context) { release(next: next, &outbox) }
      // In a handover the master serves until the addresses are gone, unless another node has come to serve meanwhile.
      if case .handOver = next { return considerYielding(context, &outbox) }
      return considerSilentKernel(context, &outbox)
    case .holding(var holding):
      announceIfDue(&holding, context, &outbox)
      if let retryAt = holding.repairs.retryAt, !alarms.wait(for: .repair, until: retryAt, context) {
        state.updateHolding { $0.repairs.retryAt = nil }
        // A new configuration may not name them any more.
        let absent = servable.filter(holding.repairs.missing.contains)
        if !absent.isEmpty { add(absent, &outbox) }
        return true
      }
      if case .vrrp = election { return considerGivingUp(context, &outbox) }
      if case .anycast = election { return considerWithdrawing(context, &outbox) }
      return considerYielding(context, &outbox) || considerRivals(context, &outbox)
        || considerLettingGo(context, &outbox)
    }
  }

  private mutating func announceIfDue(_ holding: inout Mastership.Holding, _ context: Context, _ outbox: inout Outbox) {
    let (isFirst, former): (Bool, Reminders) = (holding.announcements.isFirst, holding.reminders)
    let isAnnounced: Bool = settings.supports(.announce)
    let isDue: Bool =
      holding.announcements.takeDue(at: context.now)
      || isAnnounced && holding.reminders.isDue(settings, &peers, context, &alarms, &outbox)
    if isDue, isAnnounced {
      outbox.effects.append(.announce(group: id, servable, isFirst: isFirst))
      holding.reminders.noteAnnouncement(at: context.now)
      _ = holding.reminders.isDue(settings, &peers, context, &alarms, &outbox)
    }
    if isDue || holding.reminders != former { state.enter(.holding(holding)) }
    alarms.wait(for: .announcement, until: holding.announcements.next, context)
  }

  mutating func announceAnew(_ context: Context) {
    let wanted = settings.delivery.announcement
    state.updateHolding { $0.announcements = Announcements(from: context.now, wanted) }
  }

  /// Lets go because the agent was late for longer than its lease: a backup may hold the group by now.
  mutating func stepDown(because reason: Reason, at now: Instant, _ outbox: inout Outbox) {
    if !delivery.suspendDrain(settings, &outbox) { endDrain(.aborted("the lease has ended"), at: now, &outbox) }
    guard isMaster else { return }
    if needsLease { noteInterruption(at: now, &outbox) }
    handovers.current = nil
    release(next: .backup(reason, hasYielded: false), &outbox)
  }

  /// Lets go because the kernel refuses the lease, without which nothing can be answered for here.
  mutating func leaseRefused(_ cause: String, _ context: Context, _ outbox: inout Outbox) {
    endDrain(.aborted(cause), at: context.now, &outbox)
    guard needsLease else { return }
    handovers.current = nil
    addresses.pause.refuse(because: cause, at: context.now)
    release(next: .fault(.addressFailure(cause)), &outbox)
  }

  // MARK: Reasons to let go

  /// Own ineligibility, a better peer that asks, an operator that demands. Whether the state changed.
  private mutating func considerLettingGo(_ context: Context, _ outbox: inout Outbox) -> Bool {
    let ineligibility = ineligibility(context)
    if let ineligibility, ineligibility.isImmediate || isDemoted {
      if ineligibility.endsWithHiccup { noteInterruption(at: context.now, &outbox) }
      handovers.current = nil
      release(next: .fault(ineligibility), &outbox)
      return true
    }
    if handover != nil { return false }
    for peer in peers { if let until = peer.refusedUntil { alarms.wait(for: .successorPause, until: until, context) } }
    if case .master(let mastership) = state, let former = mastership.keptThough, ineligibility?.isOfProbe != true {
      state.updateMastership { $0.keptThough = nil }
      reason = .recovered(from: former)
      outbox.isDirty = true
    }
    switch ineligibility {
    case .leaving?, .notParticipating?, .probePending?, .probeFailing?:
      guard let ineligibility else { return false }
      return considerLeaving(for: ineligibility, context, &outbox)
    case .heldElsewhere(let node)?:
      handovers.current = nil
      release(next: .backup(.ineligible(.heldElsewhere(node: node)), hasYielded: true), &outbox)
      return true
    case .maintenance?:
      // Better served from here than not at all: without a successor the addresses stay.
      guard let successor = equalSuccessor(context) else { return false }
      return offer(to: successor, cause: .maintenance, context, &outbox)
    case .ownAddressLost?, .unreachable?, .linkDown?, .linkFading?, .addressFault?, .addressFailure?, .holdDown?,
      .promotionRefused?,
      .vrrpUnavailable?, .awaitsOperator?, .superseded?, nil:
      return considerLaterPrimary(context, &outbox) || considerRequests(context, &outbox)
    }
  }

  /// Hands the group over, keeps it or releases it, since this node may not hold it. Whether the state changed.
  private mutating func considerLeaving(for ineligibility: Ineligibility, _ context: Context, _ outbox: inout Outbox)
    -> Bool
  {
    if let successor = urgentSuccessor(context) {
      // The failure is shared, so this node's service may be back by the time that the successor's is.
      if ineligibility.isOfProbe, peers.isRestarting(successor) { probes.recheck.hasWaited = true }
      if case .probeFailing = ineligibility, needsRecheck(before: successor, context),
        !probes.recheck.permitsMove(of: id, for: .failure, to: successor, health, peers, context, &alarms, &outbox)
      {
        return false
      }
      return offer(to: successor, cause: ineligibility.cause, context, &outbox)
    }
    if let (keeper, cause) = unhealthySuccessor(for: ineligibility, context) {
      return offer(to: keeper, cause: cause, context, &outbox)
    }
    if delivery.servesOutDrain(drainRulesIfConfigured(context), &alarms) { return false }
    probes.recheck.hasWaited = ineligibility.isOfProbe
    if mayStay(though: ineligibility, context) { return stay(though: ineligibility, &outbox) }
    // Bypassing `fall` gains nothing where no other node could take over.
    if ineligibility.isOfProbe, awaitsFall, !peers.hasEligibleNode(context) { return false }
    release(next: .fault(ineligibility), &outbox)
    return true
  }

  private var awaitsFall: Bool {
    probes.culprit.map { $0.judgement.awaitsFall && !$0.specification.kind.asksRole } ?? false
  }

  /// Whether the failure may be one that the successor shares, or one that is about to end here too. A crash moves the
  /// group at once, unless there was no successor then, or the successor's service is down too.
  private func needsRecheck(before successor: Int, _ context: Context) -> Bool {
    guard let probe = probes.culprit, !probe.specification.kind.asksRole, context.peers[successor].knowsSharedFailures,
      settings.whenAllFail == .keep || awaitsFall
    else { return false }
    return probes.recheck.hasWaited || !probe.judgement.hasBypassedFall
  }

  /// Whether the group stays here although this node's service is unhealthy: peers are heard, and each is ineligible or
  /// still in init. A node that hears no peer cannot tell a common failure from its own isolation, and releases the
  /// group, unless it already keeps it because the peers were unhealthy too.
  func mayStay(though ineligibility: Ineligibility, _ context: Context) -> Bool {
    guard settings.whenAllFail == .keep, ineligibility.isOfProbe else { return false }
    // A node that drains is healthy, and takes the group back even in maintenance.
    guard peers.drainers(context).isEmpty else { return false }
    let isKept: Bool = state.mastership?.keptThough != nil || keeping.isEntitled || resumption.wasKeeping
    let others = peers.liveMembers(of: settings, context)
    return (isKept || !others.isEmpty)
      && others.allSatisfy { node in
        peers[node].record.map { !$0.isEligible || $0.state == .initial } ?? isKept
      }
  }

  /// Goes on serving, and says why. Never a change of the state.
  private mutating func stay(though ineligibility: Ineligibility, _ outbox: inout Outbox) -> Bool {
    guard case .master(let mastership) = state, mastership.keptThough != ineligibility else { return false }
    if mastership.keptThough == nil { outbox.journal(.kept(group: settings.name, though: ineligibility)) }
    state.updateMastership { $0.keptThough = ineligibility }
    reason = .keptThough(ineligibility)
    outbox.isDirty = true
    return false
  }

  private mutating func considerRequests(_ context: Context, _ outbox: inout Outbox) -> Bool {
    let own = ownRank(context)
    // Of two that claim to be primary, the other one is likely a former primary that has come back.
    let ignoresRanks: Bool =
      delivery.bgpSessions.awaitsSession(context, &alarms) || settings.followsPrimary
      || delivery.rideThrough.isProvisional
    for node in peers.indices where context.peers[node].isAlive {
      // A request from an earlier term is settled, even if its end was not heard.
      guard let record = peers[node].record, record.term >= terms.current else { continue }
      switch record.handover {
      case .request where record.handoverPeer == context.ids[context.here] && record.cause == .hiccup:
        guard delivery.rideThrough.standsIn(for: context.ids[node]),
          peers.canSucceed(node, context), !isLessAble(node, context), isLossless(node, context)
        else { continue }
        return offer(to: node, cause: .hiccup, context, &outbox)
      case .request where record.handoverPeer == context.ids[context.here]:
        guard !ignoresRanks, handovers.lasting == nil, peers.canSucceed(node, context),
          let rank = peers.eligibleRank(of: node, context),
          rank.outranks(master: own), isLossless(node, context),
          rank.lacking < own.lacking || isRechecked(node, context, &outbox)
        else { continue }
        return offer(to: node, cause: causeOfFailback(to: node, rank, context), context, &outbox)
      case .demand:
        guard let successor = context.ids.firstIndex(of: record.handoverPeer), successor != context.here,
          peers.canSucceed(successor, byOperator: true, context), !isLessAble(successor, context),
          missingAddresses(on: successor, context) == nil
        else { continue }
        return offer(to: successor, cause: .operator, context, &outbox)
      case .none, .request, .offer, .ready, .refuse, .release:
        continue
      }
    }
    guard !ignoresRanks else { return false }
    if let successor = successorForStaleProbe(context) {
      return offer(to: successor, cause: .degraded, context, &outbox)
    }
    return considerBetterSuccessor(than: own, context, &outbox)
  }

  /// A backup asks for the group whenever it outranks the master, also if only a fault of the master brought that about.
  private func causeOfFailback(to node: Int, _ rank: Rank, _ context: Context) -> HandoverCause {
    if isBetterRouted(node, context) { return .unrouted }
    if rank.lacking < lacking(context) { return .coverage }
    let healthy = Rank(
      priority: health.priorityIfPassing(base: settings.priorities[context.here] ?? 0),
      address: context.addresses[context.here]
    )
    return Rank(priority: rank.priority, address: rank.address) > healthy ? .preempted : .degraded
  }

  /// Whether fresh results confirm that a successor is healthier, where a weight has lowered this node's priority.
  private mutating func isRechecked(_ successor: Int, _ context: Context, _ outbox: inout Outbox) -> Bool {
    probes.recheck.permitsMove(of: id, for: .weight, to: successor, health, peers, context, &alarms, &outbox)
  }

  /// Whether a node has lost fewer points than this one. Otherwise a move there would only be a failback.
  private func isHealthier(_ node: Int, _ context: Context) -> Bool {
    let own: Int = (settings.priorities[context.here] ?? 0) - effectivePriority(context)
    return peers[node].record.map { Int($0.priority) - Int($0.effectivePriority) < own } ?? false
  }

  private func isBetterRouted(_ node: Int, _ context: Context) -> Bool {
    reachability(context).isBehind(reachability(of: node, context))
  }

  /// Another node can serve more, or failing probes have cost points: it takes over, whether or not it preempts.
  private mutating func considerBetterSuccessor(than own: Rank, _ context: Context, _ outbox: inout Outbox) -> Bool {
    let isLowered: Bool = own.priority < settings.priorities[context.here] ?? 0
    guard own.lacking > 0 || own.missingBGPSessions > 0 || isLowered else { return false }
    if let successor = equalSuccessor(context), let rank = peers.eligibleRank(of: successor, context), rank > own {
      if rank.lacking < own.lacking || delivery.bgpSessions.givesWay(to: peers[successor].record, context, &alarms) {
        return offer(to: successor, cause: isBetterRouted(successor, context) ? .unrouted : .coverage, context, &outbox)
      }
      return isLowered && rank.outranks(master: own) && isHealthier(successor, context)
        && isRechecked(successor, context, &outbox)
        && offer(to: successor, cause: .degraded, context, &outbox)
    }
    // Only a failing probe is worth the VIPs that a successor's configuration lacks, or its handicap.
    guard isLowered, let successor = peers.bestSuccessor(context),
      let rank = peers.eligibleRank(of: successor, context),
      rank.lacking <= own.lacking, rank.missingBGPSessions <= own.missingBGPSessions,
      (rank.priority, rank.address) > (own.priority, own.address), isHealthier(successor, context),
      isRechecked(successor, context, &outbox)
    else { return false }
    return offer(to: successor, cause: .degraded, context, &outbox)
  }
}
