// Derives a group's state from the facts. Each pass looks at all of them; a pass that changes the state is followed by
// another.

import Base

extension Group {
  /// Applies the election's rules: it learns from the peers, decides, and then acts on the state that has settled.
  mutating func evaluate(_ context: Context, _ outbox: inout Outbox) {
    // Terms, verdicts and roles come first, since eligibility and rank follow from them. A role follows from the verdicts.
    learnTerms(context, &outbox)
    probes.hear(peers, in: settings, context, &outbox)
    reviewPrimary(context, &outbox)
    // Repeat until no rule fires. The bound only guards against a bug.
    for _ in 0..<Self.longestChain {
      // Each pass says anew what it waits for, so that no timer of an earlier state survives.
      alarms = Alarms()
      peers.request.takesAnyReport = false
      // The last master decides which nodes are `handover-only`, and whether such a node is a candidate.
      reviewHandoverOnly(context, &outbox)
      reviewBGPSessions(context, &outbox)
      noteCandidacy(context, &outbox)
      // A drain that must end gives no more right to take the group back.
      reviewDelivery(context, &outbox)
      // Pings and votes depend on the candidacy, and a promotion in `conclude` needs their result.
      reviewPing(context, &outbox)
      castVote(context, &outbox)
      // A request or handover that is over is cleared before `conclude` may begin another.
      resolveRequest(context, &outbox)
      if !(resolveHandover(context, &outbox) || conclude(context, &outbox)) { return settle(context, &outbox) }
    }
    outbox.journal(.defect("\(settings.name) does not settle: \(publicState), \(reason)"))
    cancelUnneededHooks(&outbox)
  }

  private static let longestChain = 8

  /// Runs once, after the last pass, so that no route, ping, hook or event is made for a state that lasted no time.
  private mutating func settle(_ context: Context, _ outbox: inout Outbox) {
    promotion.settleSlot(context, &alarms)
    probes.settle(of: id, isBackup: publicState == .backup, peers, context, &alarms, &outbox)
    settleResumption(context, &outbox)
    settleLasting(context, &outbox)
    settleKeeping(context, &outbox)
    settleDamping(context, &outbox)
    settlePrimary(context, &outbox)
    var served: DeliveryState.Served?
    if settings.delivery.bgp != nil, let holding = state.holding { served = (servable, holding.repairs.missing) }
    delivery.reviewRoutes(to: served, of: id, term: terms.current, election, settings, context, &alarms, &outbox)
    sendPing(context, &outbox)
    // Effects run in order: clients wait for the routes and pings above, and not for hooks or the journal.
    settleMasterHook(context, &outbox)
    notifyPostponedHook(&outbox)
    observeMaster(context, &outbox)
    reviewPendingMove(context, &outbox)
    cancelUnneededHooks(&outbox)
    if let violation = violation(context) { outbox.journal(.defect("\(settings.name): \(violation)")) }
  }

  /// Puts off all conclusions for a moment.
  mutating func waitForTurn(_ context: Context) {
    alarms = Alarms()
    alarms.set(.turn, at: context.now + .milliseconds(1))
  }

  /// The first invariant that does not hold once all conclusions are drawn; nil when all do. A violation is logged and
  /// fails the simulation. It is no trap: an agent that goes on still has its lease to keep it from answering beside
  /// another master.
  func violation(_ context: Context) -> String? {
    if isMaster, isClaiming { return "a master asks for permits" }
    if handover?.phase == .offer, !isMaster { return "a node that is not master offers the group" }
    if handover?.phase == .release, isMaster { return "a master says that it has released the group" }
    if isMaster, isDraining { return "a master drains" }
    if isHolding, hooks.notified != .master { return "the addresses are here, and the hooks do not know" }
    if peers.count != context.peers.count { return "the group knows other nodes than the agent" }
    if let next = alarms.next, next.at < context.now { return "the alarm \(next.alarm) lies in the past" }
    return nil
  }

  /// Concludes what belongs to the state. Whether anything changed that may lead to more.
  private mutating func conclude(_ context: Context, _ outbox: inout Outbox) -> Bool {
    if !isMaster { election.updateVRRP { $0.keepListening(context) } }
    return switch state {
    case .initial(let until, let cleaning): concludeInitial(until, cleaning, context, &outbox)
    case .backup:
      switch election {
      case .native: concludeBackup(context, &outbox)
      case .vrrp: concludeRouterBackup(context, &outbox)
      case .anycast: concludeAnycastBackup(context, &outbox)
      }
    case .master(let mastership): concludeMaster(mastership.phase, context, &outbox)
    case .fault(let former): concludeFault(former, context, &outbox)
    }
  }

  private mutating func concludeInitial(
    _ until: Instant,
    _ cleaning: UInt64?,
    _ context: Context,
    _ outbox: inout Outbox
  ) -> Bool {
    guard cleaning == nil else {
      if let refusal = addresses.pause.refusal, !alarms.wait(for: .cleaningRetry, until: refusal.until, context) {
        addresses.pause.end()
        clean(until: until, &outbox)
      }
      return false
    }
    if case .vrrp(var vrrp) = election {
      defer { election = .vrrp(vrrp) }
      if vrrp.awaitsRouters(since: since, settings, peers, context, &alarms) { return false }
    }
    let addressTimeout: Duration? = BGPSessionWatch.addressTimeout(after: reason, context)
    let until: Instant = max(until, context.listeningEnds(since: since, addressTimeout: addressTimeout))
    let others = peers.members(of: settings, context)
    let allHeard = others.allSatisfy { context.peers[$0].isAlive && peers[$0].record != nil }
    if !allHeard, alarms.wait(for: .listening, until: until, context) { return false }
    // A peer that is being admitted, or was and has not spoken of the group, is about to: it is listened to as well,
    // but not for ever, for it may be a recording, or know nothing of the group.
    let isAboutToSpeak = others.contains { context.peers[$0].isAlive && peers[$0].record == nil }
    let timeout = until + context.listeningTime * 2
    let contact = isAboutToSpeak ? timeout : context.contactUntil.map { min($0, timeout) }
    if !allHeard, let contact, alarms.wait(for: .contact, until: contact, context) { return false }
    let ineligibility = ineligibility(context)
    if case .probePending? = ineligibility { return false }
    // This node becomes a candidate only now, and earlier candidates may be about to act.
    promotion.stand(with: nil, at: context.now)
    if let ineligibility, ineligibility.isFault {
      become(.fault(ineligibility), because: .ineligible(ineligibility), context, &outbox)
    } else {
      become(.backup(Backup()), because: allHeard ? .peersHeard : .listened, context, &outbox)
    }
    return true
  }

  private mutating func concludeFault(
    _ former: Ineligibility,
    _ context: Context,
    _ outbox: inout Outbox
  ) -> Bool {
    if reviewPromotionHook(context, &outbox) { return true }
    if !acceptsUnhealthy(context) { refuseOffers(context, &outbox) }
    if addresses.pause.refusal != nil {
      addresses.reviewPause(isAlone: isAlone(context), settings, peers, context, &alarms, &outbox)
    }
    guard let current = ineligibility(context), current.isFault else {
      switch former {
      // Silence while the link was down is no evidence: the node listens as at startup. So does a node that has left
      // the addresses to another host, to hear whether that still has them.
      case .ownAddressLost, .unreachable, .linkDown, .vrrpUnavailable,
        .addressFailure where yields(context):
        let listening = State.initial(until: context.now + context.listeningTime, cleaning: nil)
        become(listening, because: .recovered(from: former), context, &outbox)
        askForOwners(context, &outbox)
      default: become(.backup(Backup()), because: .recovered(from: former), context, &outbox)
      }
      return true
    }
    if reclaimWhileUnhealthy(current, context, &outbox) ?? considerKeeping(context, &outbox) { return true }
    if current != former {
      state = .fault(current)
      reason = .ineligible(current)
      outbox.isDirty = true
    }
    return false
  }

  /// Changes the state, says why, and has it sent at once.
  mutating func become(
    _ new: State,
    because reason: Reason,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    let former = publicState
    damping.note(reason, wasMaster: isMaster, isMaster: new.mastership != nil, isFault: isLoss(reason, context))
    state = new
    self.reason = reason
    since = context.now
    outbox.isDirty = true
    if former != publicState {
      outbox.journal(
        .transition(group: settings.name, from: former, to: publicState, term: terms.current, reason: reason)
      )
    }
    if publicState != .backup { promotion.permits.drop(&outbox) }
    addresses.enter(publicState)
    // A master notifies when the addresses are here, and a draining node when they are gone.
    if publicState != .master, !delivery.keepsAddresses { notifyHook(of: publicState, &outbox) }
  }

  private mutating func reviewBGPSessions(_ context: Context, _ outbox: inout Outbox) {
    guard settings.delivery.bgp != nil, election.hasOneMaster else { return delivery.bgpSessions = BGPSessionWatch() }
    delivery.bgpSessions.review(servable, isMaster: isMaster, peers, context, &outbox)
  }

  private mutating func noteCandidacy(_ context: Context, _ outbox: inout Outbox) {
    let rank = ineligibility(context) == nil ? ownRank(context) : nil
    guard rank != promotion.candidacy?.rank else { return }
    if rank?.lacking != promotion.candidacy?.rank.lacking || lacksPrograms(context) || !probes.stale.isEmpty {
      outbox.isDirty = true
    }
    // In the init state, the node already asked when it began to listen.
    if promotion.candidacy == nil, publicState == .backup || publicState == .fault { askForOwners(context, &outbox) }
    // A peer that declined an optional handover may accept one that is now necessary.
    if rank == nil { peers.forgetRefusals() }
    promotion.stand(with: rank, at: context.now)
  }

  private mutating func reviewDelivery(_ context: Context, _ outbox: inout Outbox) {
    if !delivery.isIdle { delivery.review(drainRules(context), &alarms, &operations, &outbox) }
    delivery.rideThrough.review(
      isMaster: isMaster,
      keepsAddresses: delivery.keepsAddresses,
      delivery.rideThrough.awaitsReturn ? obstacleToReturn(context) : nil,
      &handovers,
      settings,
      peers,
      context,
      &alarms,
      &outbox
    )
  }

  /// Begins or ends the pings of the VIPs as the facts call for.
  private mutating func reviewPing(_ context: Context, _ outbox: inout Outbox) {
    guard case .native(var native) = election, context.pingsVIP || native.ping != nil else { return }
    let isCandidate: Bool = promotion.candidacy != nil || isDraining || keeping.isEntitled
    if context.pingsVIP, !isMaster, !context.isLeaving || isDraining, handover?.phase != .release, settings.isPingable,
      settings.priorities[context.here] != nil,
      native.needsPing(after: isCandidate ? handovers.lastMaster : nil, settings, peers, context)
    {
      native.keepPinging(id, isListening: publicState == .initial, settings, peers, context, &alarms, &outbox)
    } else {
      native.stopPinging(id, &outbox)
    }
    election = .native(native)
  }

  private mutating func sendPing(_ context: Context, _ outbox: inout Outbox) {
    guard case .native(var native) = election, native.ping != nil else { return }
    native.sendPing(id, to: servable, context, &alarms, &outbox)
    election = .native(native)
  }

  /// Tells the journal who holds the group, if that has changed.
  private mutating func observeMaster(_ context: Context, _ outbox: inout Outbox) {
    let isWatching: Bool = publicState != .initial && !isMaster
    switch election {
    case .native(var native):
      native.observe(isWatching: isWatching, settings.name, peers, promotion, context, &alarms, &outbox)
      election = .native(native)
    case .vrrp(var vrrp):
      vrrp.observe(isWatching: isWatching, settings.name, term: terms.current, context, &alarms, &outbox)
      election = .vrrp(vrrp)
    case .anycast(var anycast):
      anycast.observe(isWatching: isWatching, settings.name, peers, context, &alarms, &outbox)
      election = .anycast(anycast)
    }
  }

  private mutating func learnTerms(_ context: Context, _ outbox: inout Outbox) {
    for (node, peer) in peers.enumerated() where context.peers[node].isAlive {
      if let record = peer.record { terms.hear(record.term, ofMaster: record.state == .master) }
    }
    if !isMaster, terms.catchUp() { keepTerm(&outbox) }
  }

  /// Has the term kept for the next incarnation.
  func keepTerm(_ outbox: inout Outbox) { outbox.effects.append(.keepTerm(group: id, terms.current)) }
}
