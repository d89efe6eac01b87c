// Giving up the VIPs is not giving up the group: after a hiccup the owner still has the clients' connections, so it gets
// the group back from a stand-in, or goes first if nobody has taken it. Docs/Design/Election.md#the-owner

import Base
import Settings

extension Group {
  /// Whether no other node is known to have been master since this one.
  var wasLastMaster: Bool { ownership.record.masterTerm > 0 && ownership.record.masterTerm == terms.current }

  /// Records that this master is losing the group in a hiccup.
  mutating func noteInterruption(_ pass: inout Pass) {
    hooks.owesRerun = state.mastership?.hookRun?.dueAt != nil
    ownership.noteInterruption(settings, &pass)
  }

  /// Decides whether the node that is about to add the VIPs becomes the owner or stands in.
  ///
  /// - Parameter oldMaster: The node that has just lost the group. It may itself have been a stand-in.
  mutating func takeOwnership(because reason: Reason, after oldMaster: Int?, _ pass: inout Pass) {
    let claimants: [Int] = claimants(because: reason, after: oldMaster, pass.context)
    if !claimants.isEmpty { ownership.crashes.noteTakeover(from: oldMaster, peers, pass.context) }
    ownership.notePromotion(claimants: claimants, settings, peers, &pass)
    guard ownership.isProvisional else { return }
    let patience: Duration = settings.rideThrough + Ownership.grace(pass.context) + Ownership.muteness(settings)
    let handover: Duration = Timing.phaseDeadline * 2 + Forwarder.timeout + settings.hookTimeout
    delivery.hold.begin(for: patience + handover, settings, &pass)
  }

  /// Returns the nodes that may have the clients' older connections, the likeliest first.
  private func claimants(because reason: Reason, after oldMaster: Int?, _ context: Context) -> [Int] {
    let owner: Int? = ownership.record.owner?.peer.flatMap(context.ids.firstIndex)
    // A takeover by a `handover-only` node needed the operator, and is therefore final.
    guard owner != nil || !ownership.awaitsReturn, !isHandoverOnly(context.here, context) else { return [] }
    // A handover passes the ownership on, unless a stand-in was forced to make it.
    if case .handedOverBy(let giver, let cause, _) = reason {
      guard cause.isForced, let owner, context.names[owner] != giver else { return [] }
      return [owner]
    }
    let waiting: [Int] = peers.indices.filter { peers.report(of: $0, context)?.awaitsReturn == true }
    // Every killed agent asks for the group back, so a `handover-only` node counts only if it is known to have had it.
    return ([owner] + waiting + [oldMaster]).compactMap(\.self).filter { (node: Int) in
      node == owner && node != oldMaster || !isHandoverOnly(node, context)
        || handovers.moves.wasMaster(context.ids[node], since: handovers.policy.term)
    }
  }

  /// Ends this node's takeover, if `master` is the owner or has served all along.
  mutating func giveBack(to master: Int, _ pass: inout Pass) {
    guard wasCutOff(from: master, pass.context) else { return ownership.giveBack(to: master, settings, &pass) }
    hooks.annul(settings, pass.context)
    ownership.annul(for: master, after: pass.now - since, settings, &pass)
  }

  /// Finds out whether a move has become final.
  mutating func reviewOwner(_ pass: inout Pass) {
    if needsLease {
      ownership.reviewTenure(offeredTo: handover?.phase == .offer ? handover?.peer : nil, settings, peers, &pass)
      if ownership.isOwner { handovers.isPreemptionHeld = false }
    } else if !isMaster {
      ownership.endTenure(.final(.moved), settings, &pass)
      let master: Int? = election.hasOneMaster ? peers.newest(of: peers.servingMasters(pass.context)) : nil
      if let master { ownership.hear(master: master, peers, pass.context) }
      if ownership.awaitsReturn,
        master != nil && !ownership.isOwner || settings.rideThrough == .zero
          || obstacleToReturn(pass.context)?.endsWithHiccup == false
      {
        ownership.setAwaiting(false, settings, &pass)
      }
    }
    ownership.reviewCrashes(isMaster: isMaster, settings, peers, &pass)
    reviewHold(&pass)
  }

  private mutating func reviewHold(_ pass: inout Pass) {
    // The hold lasts through a stand-in's drain, since this host would otherwise reset late packets.
    guard !ownership.isProvisional, !delivery.keepsAddresses, !isMaster || needsLease else { return }
    guard isMaster, settings.rideThrough > .zero, pass.context.isGated,
      peers.latestSilence(in: settings, pass.context) != nil || state.mastership?.isUnwitnessed == true
    else {
      return delivery.hold.end(settings, &pass)
    }
    let isQuiet: Bool =
      state.mastership?.isUnwitnessed == true
      && pass.context.peers.contains { $0.silentSince != nil && $0.receivesNothing }
    delivery.hold.review(takeover: since, receivesNothing: isQuiet, settings, &pass)
  }

  /// Whether the group has moved from this node for good.
  private func isSucceeded(_ context: Context) -> Bool {
    guard ownership.awaitsReturn else { return !wasLastMaster || !peers.servingMasters(context).isEmpty }
    // Another master may have come and gone while this node's agent was down.
    return ownership.mayBeStale && !wasLastMaster && !peers.knowsOtherMaster(among: Array(peers.indices), context)
      && !peers.contains { $0.record?.resumes != nil && $0.record?.awaitsReturn == false }
  }

  /// Brings the owner's record up to date with the settled state.
  mutating func reviewOwnerRecord(_ pass: inout Pass) {
    let hasMoved: Bool = !isMaster && isSucceeded(pass.context)
    if isHolding || hasMoved { ownership.isInterrupted = false }
    // The group has not moved until another node accepts the release.
    if hasMoved, ownership.isOwner, terms.current != terms.handedOver { ownership.record.owner = nil }
    if case .native = election, let mastership = state.mastership {
      ownership.record.masterTerm = terms.current
      if !ownership.isInterrupted { ownership.record.service = mastership.keptThough == nil ? .serving : .keeping }
    } else if !ownership.isInterrupted {
      ownership.record.service = nil
    }
    reviewManualHandover(&pass)
    let goesFirst: Bool = precedence(pass.context) != nil
    if exchange(&ownership.goesFirst, with: goesFirst) != goesFirst { pass.tellPeers() }
  }

  /// Saves the owner's record in the state file if it has changed.
  mutating func keepOwner(_ pass: inout Pass) {
    let isRerunDue: Bool = isMaster ? state.mastership?.hookRun?.dueAt != nil : hooks.owesRerun
    let isDone: Bool = settings.runHooks == .whenFinal && hooks.hasRunMaster && !isRerunDue
    ownership.record.masterHook = isDone ? HookLedger.digest(settings) : nil
    guard ownership.stored != ownership.record else { return }
    ownership.stored = ownership.record
    pass.emit(.keepOwner(group: id, ownership.record))
  }

  /// Ends a ride-through, because a reload has changed the group's VIPs or name, or removed the group.
  mutating func abandonRideThrough(_ former: GroupSettings, _ pass: inout Pass) {
    ownership.makeFinal(.reloaded, former, &pass)
    delivery.hold.end(former, &pass)
    ownership.setAwaiting(false, former, &pass)
  }

  // MARK: While there is no master

  /// Returns the term in which this node was master, if it may resume ahead of all ranks now or shortly. Nil otherwise.
  func precedence(_ context: Context) -> UInt64? {
    // A master that was stopped has no connections left and forwards nothing, so a draining node goes before it.
    let isRestarted: Bool = isChosen && wasLastMaster && !peers.hasDrainer(since: nil, context)
    guard ownership.isInterrupted || isRestarted, !needsLease, case .native = election,
      !ownership.isRelapse || probes.fault != nil || context.isInMaintenance, peers.incumbent(context) == nil
    else { return nil }
    switch obstacleToResuming(context) {
    case nil, .holdDown?, .probePending?: return ownership.record.masterTerm
    default: return nil
    }
  }

  /// Whether this node takes the group back although it is unhealthy or in maintenance.
  func resumesIneligible(_ context: Context) -> Bool {
    ownership.isInterrupted && precedence(context) != nil && obstacleToResuming(context) == nil
  }

  /// Returns the ineligibility that keeps the last master from resuming. While no peer is eligible, only a cause that
  /// would have ended its mastership anyway counts.
  func obstacleToResuming(_ context: Context) -> Ineligibility? {
    guard ownership.isInterrupted, wasLastMaster, !peers.hasEligibleNode(context) else {
      return ineligibility(context)
    }
    var plain: Context = context
    plain.isInMaintenance = false
    guard let fault = probes.fault, case .probeFailing = fault else { return ineligibility(plain) }
    return ineligibility(plain, ignoringProbes: mayStay(though: fault, context))
  }

  /// Returns how long to wait for a live former master that resumes ahead of this node, or nil if there is none. The
  /// owner goes before its stand-in.
  func resumerEnds(_ context: Context) -> Instant? {
    let own: (Int, UInt64) = precedence(context).map { (ownership.awaitsReturn ? 1 : 0, $0) } ?? (0, 0)
    return peers.indices.compactMap { node -> Instant? in
      guard context.peers[node].isTwoWay, let record = peers[node].record, let term = record.resumes,
        (record.awaitsReturn ? 1 : 0, term) > own
      else { return nil }
      return peers[node].resumesSince.map { $0 + Ownership.grace(context) + settings.hookTimeout }
    }.max()
  }
}
