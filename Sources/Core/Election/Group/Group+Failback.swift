// A node that outranks the master asks for the group, unless a manual handover suspends that or its recent losses
// delay it. Docs/Design/Election.md#preemption

import Base
import Heartbeats
import Settings

extension Group {
  /// Returns when this node will have been eligible for long enough to preempt, given `preempt-delay`, connection
  /// sync and damping. Nil while it is ineligible.
  func provenAt(_ context: Context) -> Instant? {
    guard let candidacy = promotion.candidacy else { return nil }
    let delayed: Instant = max(candidacy.since, since) + settings.preemptDelay
    return max(delayed, dampedUntil(context) ?? delayed, syncedAt(context) ?? delayed)
  }

  /// When this node has listened to IPVS connection sync for long enough. Nil if it need not wait: a master in trouble
  /// is replaced at once.
  private func syncedAt(_ context: Context) -> Instant? {
    guard settings.awaitsConnectionSync, hasHealthyMaster(context) else { return nil }
    return context.reachSince.map { $0 + GroupSettings.syncTime }
  }

  /// Whether a Baton node is master that is eligible, has all VIPs, and has lost no priority to a probe.
  private func hasHealthyMaster(_ context: Context) -> Bool {
    guard let master = peers.incumbent(context).flatMap({ peers[$0].record }) else { return false }
    return master.isEligible && master.lacking == 0 && master.effectivePriority >= master.priority
  }

  /// Starts or withdraws this node's request that the master hand the group over to it.
  /// Docs/Design/Election.md#preemption
  mutating func reviewPreemption(of master: Int, _ ineligibility: Ineligibility?, _ pass: inout Pass) {
    let (cause, earliest): (HandoverCause, Instant?) = claim(against: master, pass.context)
    guard ineligibility == nil || cause == .returned && ineligibility == .awaitsOperator,
      let time = requestTime(to: master, notBefore: earliest, pass.context),
      pass.wait(for: .damping, until: time) == .over
    else {
      if handover?.phase == .request { handovers.end(&pass) }
      return
    }
    // A pending request is replaced only if the master or the cause has changed since it was made.
    guard handover.map({ $0.phase == .request && ($0.peer != master || $0.cause != cause) }) ?? true else { return }
    handovers.begin(Handover(.request, with: master, cause: cause, pass.context), &pass)
    if cause == .returned { noteReturnRequest(&pass) }
  }

  /// Why this node would ask the master for the group, and from when. The time is nil if it has no claim.
  private func claim(against master: Int, _ context: Context) -> (HandoverCause, Instant?) {
    if ownership.isInvited(by: master, peers, context) { return (.hiccup, context.now) }
    if let time = returnTime(from: master, context) { return (.returned, time) }
    return (.preempted, preemptionTime(of: master, context))
  }

  /// When this eligible node may ask the master for the group; nil if it may not.
  private func requestTime(to master: Int, notBefore earliest: Instant?, _ context: Context) -> Instant? {
    guard let earliest, isFitToReplace(master, context), isElectable(context), context.peers[master].isTwoWay
    else { return nil }
    // A node that has just started cannot accept an offer until it may vote, so it does not ask earlier.
    return max(earliest, quorum(context)?.muteUntil ?? earliest)
  }

  /// When this node may ask a master of lower rank for the group; nil if it may not.
  private func preemptionTime(of master: Int, _ context: Context) -> Instant? {
    guard settings.preempt, !isFailbackHeld(context), let record = requestableMaster(master, context),
      Rank(record, address: context.addresses[master]) < ownRank(context),
      peers.contenders(above: ownRank(context), in: settings, context)
        .allSatisfy({ context.outdatedNodes.contains($0.node) })
    else { return nil }
    return provenAt(context).map {
      max($0, backupHookEnds, delivery.bgpSessions.provenAt(after: reason, settings) ?? $0)
    }
  }

  /// The master's report, unless something rules out an optional move to this node.
  func requestableMaster(_ master: Int, _ context: Context) -> GroupRecord? {
    guard !probes.following.isActive, let record = peers[master].record, record.state == .master,
      record.displaced?.node != context.ids[context.here], !context.isOutdated(beside: master)
    else { return nil }
    return record
  }

  /// Until when an optional move waits for the `backup` hook, which may be about to restart the service.
  var backupHookEnds: Instant { hooks.awaitsBackupHook ? since + HookGrace.longest : since }

  // MARK: A manual handover lasts

  /// Whether a manual handover keeps this node from asking for the group.
  func isFailbackHeld(_ context: Context) -> Bool {
    handovers.isPreemptionHeld || !isMaster && peers.hasChosenMaster(context)
  }

  /// Suspends failback if the release that this node has just accepted was a manual handover. Failback stays enabled if
  /// the old master was ineligible, since it had to give up the group anyway.
  mutating func beginLasting(after release: GroupRecord, _ pass: inout Pass) {
    guard release.cause == .operator, release.state == .backup, release.reason != Reason.ineligible(.maintenance).code,
      needsLasting(pass.context)
    else { return }
    ownership.record.handover = .init(term: terms.current, priorities: priorityDigest(pass.context))
  }

  mutating func reviewManualHandover(_ pass: inout Pass) {
    guard let handover = ownership.record.handover,
      !ownership.isOwner || handover.priorities != priorityDigest(pass.context)
        || isMaster && !needsLasting(pass.context)
    else { return }
    ownership.record.handover = nil
    pass.tellPeers()
  }

  /// Allows failback again, at the operator's request.
  mutating func endManualHandover(_ pass: inout Pass) {
    ownership.record.suspended = nil
    if ownership.record.handover.take() != nil { pass.tellPeers() }
  }

  /// Returns the node with the highest configured rank besides the master. A handover to that node ends the suspension
  /// of failback. Nil unless the master got the group by a manual handover.
  func endOfLasting(on master: Int, _ context: Context) -> Int? {
    guard master == context.here ? isChosen : peers[master].record?.lastingSince != nil else {
      return nil
    }
    return peers.indices.filter { $0 != master && settings.priorities[$0] != nil }
      .max { configuredRank(of: $0, context) < configuredRank(of: $1, context) }
  }

  /// Whether a manual handover must suspend failback, because another node would preempt now or once it has recovered.
  private func needsLasting(_ context: Context) -> Bool {
    guard case .native = election, settings.preempt, !settings.followsPrimary else { return false }
    return peers.members(of: settings, context).contains { node in
      configuredRank(of: node, context) > configuredRank(of: context.here, context)
        || peers.report(of: node, context).map { Rank($0, address: context.addresses[node]) > ownRank(context) } == true
    }
  }

  private func configuredRank(of node: Int, _ context: Context) -> Rank {
    Rank(priority: settings.priorities[node] ?? 0, address: context.addresses[node])
  }

  func priorityDigest(_ context: Context) -> UInt64 {
    let entries: [String] = zip(context.names, settings.priorities).compactMap { name, priority in
      priority.map { "\(name) \($0)" }
    }
    return fnv1a(entries.sorted().joined(separator: ",").utf8)
  }

  // MARK: Damping

  /// Whether giving up the group for this reason counts as a loss for failback damping.
  func isLoss(_ reason: Reason, _ context: Context) -> Bool {
    switch reason {
    case .handedOverTo(_, let cause, _), .givenUp(let cause):
      [.probe, .degraded, .coverage, .unrouted].contains(cause)
    case .ineligible(.leaving), .ineligible(.maintenance), .ineligible(.notParticipating), .ineligible(.heldElsewhere):
      false
    case .ineligible, .late, .stoodStill, .leaseExpired, .noMajority, .yieldedToSuccessor, .yieldedToRouted,
      .yieldedUnheard:
      true
    // With VRRP, a master whose probes have lowered its priority loses the group by being preempted.
    case .yielded: settings.vrrp != nil && effectivePriority(context) < settings.priorities[context.here] ?? 0
    default: false
    }
  }

  /// Counts a loss for damping once another host has the group for good. A provisional takeover does not count.
  mutating func reviewDamping(_ pass: inout Pass) {
    guard damping.isOpen, !ownership.awaitsReturn,
      !peers.masters(pass.context).isEmpty || election.router(at: pass.now) != nil
    else { return }
    damping.isOpen = false
    damping.row.note(at: pass.now)
    guard damping.isActive, settings.preempt || !election.hasOneMaster else { return }
    pass.journal(.group(settings.name, .damped(losses: damping.row.losses, for: damping.row.time)))
  }

  /// Until when this node's failback is damped; nil if it is not. The wait begins anew when its rank changes.
  func dampedUntil(_ context: Context) -> Instant? {
    var row: Damping = damping.row
    // The latest loss is recorded only at the end of the evaluation, but must already delay the failback.
    if damping.isOpen { row.note(at: context.now) }
    guard row.time > .zero, let end = row.end, context.now < end, let candidacy = promotion.candidacy else {
      return nil
    }
    // With VRRP, damping applies only while a healthy Baton node is master: an unhealthy master cannot offer the group,
    // and the health of a foreign router is unknown.
    if settings.vrrp != nil, !hasHealthyMaster(context) { return nil }
    return min(max(candidacy.rankedSince, since) + row.time, end)
  }

  /// Returns when damping ends for a backup that would otherwise preempt or join an anycast group. Nil for any other
  /// node.
  func dampedFailback(_ context: Context) -> Instant? {
    guard publicState == .backup, let end = dampedUntil(context), context.now < end else { return nil }
    guard election.hasOneMaster else { return end }
    guard settings.preempt, !isFailbackHeld(context), let master = peers.incumbent(context),
      let record = peers[master].record
    else { return nil }
    return Rank(record, address: context.addresses[master]) < ownRank(context) ? end : nil
  }
}
