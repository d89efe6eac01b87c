// Derives a group's state from the facts. Each round applies all rules, and is repeated if a rule changed something.

import Base

extension Group {
  /// Evaluates the group: reads the peers' reports, applies the rules until none fires, and acts on the final state.
  mutating func evaluate(_ pass: inout Pass) {
    // Terms, verdicts and roles come first, since eligibility and rank follow from them. A role follows from the
    // verdicts.
    reviewTerms(&pass)
    probes.hear(peers, in: settings, &pass)
    reviewRole(&pass)
    // Repeat until no rule fires. The bound only guards against a bug.
    for _ in 0..<Self.mostRounds {
      // Each round sets its own alarms, so that no timer of an earlier state survives.
      pass.alarms = Alarms()
      peers.request.takesAnyReport = false
      reviewReception(&pass)
      // The last master decides which nodes are `handover-only`, and whether such a node is a candidate.
      reviewHandoverOnly(&pass)
      reviewVerdicts(&pass)
      reviewBGPSessions(&pass)
      reviewCandidacy(&pass)
      // Drains are reviewed before the rules run, so that an ended drain no longer entitles this node to take over.
      if !delivery.isIdle { delivery.review(drainRules(pass.context), &pass) }
      reviewOwner(&pass)
      reviewSuspendedHandover(&pass)
      // Pings and votes depend on the candidacy, and a promotion needs their result.
      reviewPing(&pass)
      reviewVote(&pass)
      // A request or handover that is over is cleared before the state's rules may begin another.
      reviewRequest(&pass)
      if decideHandover(&pass) == .settled, decideState(&pass) == .settled { return finish(&pass) }
    }
    pass.journal(.defect("\(settings.name) does not settle: \(publicState), \(reason)"))
    cancelUnneededHooks(&pass)
  }

  private static let mostRounds = 8

  /// Acts on the settled state. It runs once, after the last round, so that an intermediate state causes no route,
  /// ping, hook or event.
  private mutating func finish(_ pass: inout Pass) {
    promotion.reviewSlot(&pass)
    probes.review(of: id, isBackup: publicState == .backup || !isMaster && isEntitled(pass.context), peers, &pass)
    reviewOwnerRecord(&pass)
    reviewKeeping(&pass)
    reviewDamping(&pass)
    reviewPrimaries(&pass)
    var served: DeliveryState.Served?
    if settings.delivery.bgp != nil, let holding = state.holding { served = (servable, holding.repairs.missing) }
    delivery.reviewRoutes(to: served, of: id, term: terms.current, election, settings, &pass)
    sendPing(&pass)
    // Effects run in order: clients wait for the routes and pings above, and not for hooks or the journal.
    notifyPostponedHook(&pass)
    reviewMasterHook(&pass)
    keepOwner(&pass)
    reviewObservedMaster(&pass)
    reviewPendingMove(&pass)
    cancelUnneededHooks(&pass)
    if let violation = violation(pass.alarms, pass.context) { pass.journal(.defect("\(settings.name): \(violation)")) }
  }

  /// Postpones the evaluation by a millisecond, since many other groups are evaluated in this turn.
  func postpone(_ pass: inout Pass) {
    pass.alarms = Alarms()
    pass.wait(for: .turn, until: pass.now + .milliseconds(1))
  }

  /// Describes the first invariant that is violated after an evaluation, or returns nil if all hold. A violation is
  /// logged and fails the simulation. It does not crash the agent, since the lease still prevents a split brain.
  func violation(_ alarms: Alarms, _ context: Context) -> String? {
    if isMaster, isClaiming { return "a master asks for permits" }
    if handover?.phase == .offer, !isMaster { return "a node that is not master offers the group" }
    if handover?.phase == .release, isMaster { return "a master says that it has released the group" }
    if isMaster, isDraining { return "a master drains" }
    if isHolding, hooks.notified != .master, !ownership.isProvisional {
      return "the addresses are here, and the hooks do not know"
    }
    if peers.count != context.peers.count { return "the group knows other nodes than the agent" }
    if let next = alarms.next, next.at < context.now { return "the alarm \(next.alarm) lies in the past" }
    return nil
  }

  /// Applies the rules of the present state. Docs/Design/Election.md#states
  private mutating func decideState(_ pass: inout Pass) -> RuleResult {
    if !isMaster { election.updateVRRP { $0.keepListening(pass.context) } }
    switch state {
    case .initial(let end, cleaning: nil): return decideListening(until: end, &pass)
    case .initial(let end, cleaning: .some):
      reviewCleaning(until: end, &pass)
      return .settled
    case .backup:
      switch election {
      case .native: return decideBackup(&pass)
      case .vrrp: return decideRouterBackup(&pass)
      case .anycast: return decideAnycastBackup(&pass)
      }
    case .master(let mastership): return decideMaster(mastership.phase, &pass)
    case .fault(let former): return decideFault(former, &pass)
    }
  }

  /// Leaves `init` once all peers are heard or the time is up, and the probes have a verdict.
  /// Docs/Design/Election.md#states
  private mutating func decideListening(until earliest: Instant, _ pass: inout Pass) -> RuleResult {
    if case .vrrp(var vrrp) = election {
      defer { election = .vrrp(vrrp) }
      if vrrp.waitForRouters(since: since, settings, peers, &pass) == .pending { return .settled }
    }
    let hearsAll: Bool = peers.members(of: settings, pass.context).allSatisfy {
      peers.report(of: $0, pass.context) != nil
    }
    if !hearsAll {
      let end: Instant = listeningEnds(notBefore: earliest, pass.context)
      guard pass.wait(for: .listening, until: end) == .over,
        pass.wait(for: .contact, until: contactEnds(after: end, pass.context)) == .over
      else { return .settled }
    }
    let ineligibility: Ineligibility? = ineligibility(pass.context)
    if case .probePending? = ineligibility { return .settled }
    // This node becomes a candidate only now, and earlier candidates may be about to act.
    promotion.stand(with: nil, at: pass.now)
    if let ineligibility, ineligibility.isFault {
      become(faulty: ineligibility, &pass)
    } else {
      become(.backup(Backup()), because: hearsAll ? .peersHeard : .listened, &pass)
    }
    return .changed
  }

  /// The end of the wait for peers that stay unheard.
  private func listeningEnds(notBefore earliest: Instant, _ context: Context) -> Instant {
    // An owner that hears its stand-in has found the master, and a longer wait could outlast the ride-through.
    if let master = peers.incumbent(context), ownership.isInvited(by: master, peers, context) {
      return since + context.timing.detectionTime()
    }
    let addressTimeout: Duration? = BGPSessionWatch.addressTimeout(after: reason, context)
    return max(earliest, context.listeningEnds(since: since, addressTimeout: addressTimeout))
  }

  /// The end of the further wait for a peer that is being admitted, or has not reported on the group yet. The wait is
  /// limited, since the peer may be a replay, or may not have the group.
  private func contactEnds(after listening: Instant, _ context: Context) -> Instant? {
    let latest: Instant = listening + context.timing.detectionTime() * 2
    let isReportDue: Bool = peers.liveMembers(of: settings, context).contains { peers[$0].record == nil }
    return isReportDue ? latest : context.contactUntil.map { min($0, latest) }
  }

  /// Leaves `fault` when its cause is gone, or to keep a group for which no node is healthy.
  /// Docs/Design/Election.md#rank-and-eligibility
  private mutating func decideFault(_ former: Ineligibility, _ pass: inout Pass) -> RuleResult {
    if decidePromotionHook(&pass) == .changed { return .changed }
    if !acceptsUnhealthy(pass.context) { refuseOffers(&pass) }
    if addresses.pause.refusal != nil { addresses.reviewPause(isAlone: isAlone(pass.context), settings, peers, &pass) }
    // A last resort may take over, so it listens after a lost link as a healthy node does.
    guard let current = ineligibility(pass.context), current.isFault,
      !(current.isOfProbe && probes.hasOnlyTroubles && listensAgain(after: former, pass.context))
    else {
      recover(from: former, &pass)
      return .changed
    }
    let result: RuleResult =
      if let release = releaseToReclaim(though: current, pass.context) {
        decideReclaiming(release, &pass)
      } else {
        decideKeeping(&pass)
      }
    if result == .settled, current != former {
      state = .fault(current)
      reason = .ineligible(current)
      pass.tellPeers()
    }
    return result
  }

  private mutating func recover(from fault: Ineligibility, _ pass: inout Pass) {
    if fault.isOfProbe { probes.following.noteRecovery(of: pass.context.ids[pass.here]) }
    guard listensAgain(after: fault, pass.context) else {
      return become(.backup(Backup()), because: .recovered(from: fault), &pass)
    }
    let listening: State = .initial(until: pass.now + pass.context.listeningTime, cleaning: nil)
    become(listening, because: .recovered(from: fault), &pass)
    askForOwners(&pass)
  }

  /// Whether a node listens as at startup once a fault has ended. Silence is no evidence while a link is down, and
  /// another host to which the node has left the VIPs may still have them.
  private func listensAgain(after fault: Ineligibility, _ context: Context) -> Bool {
    switch fault {
    case .ownAddressLost, .unreachable, .linkDown, .vrrpUnavailable: true
    case .addressFailure: yields(context)
    default: false
    }
  }

  // MARK: Changing the state

  mutating func become(faulty cause: Ineligibility, _ pass: inout Pass) {
    become(.fault(cause), because: .ineligible(cause), &pass)
  }

  /// Changes the group's state, logs the transition with its reason, and tells the peers at once.
  mutating func become(_ new: State, because reason: Reason, _ pass: inout Pass) {
    let former = publicState
    damping.note(reason, wasMaster: isMaster, isMaster: new.mastership != nil, isFault: isLoss(reason, pass.context))
    // This master steps down while it is still isolated. No other master will annul its hook, so it does that itself.
    if state.mastership?.isUnwitnessed == true, !pass.context.peers.contains(where: \.isAlive) {
      hooks.annul(settings, pass.context)
    }
    state = new
    self.reason = reason
    since = pass.now
    pass.tellPeers()
    if former != publicState {
      pass.journal(
        .group(settings.name, .transition(from: former, to: publicState, term: terms.current, reason: reason))
      )
    }
    if publicState != .backup { promotion.permits.drop(&pass) }
    addresses.enter(publicState)
    // The hook is postponed on a master until the VIPs are added, and on a draining node until they are removed.
    if publicState != .master, !delivery.keepsAddresses { notifyHook(of: publicState, &pass) }
  }

  // MARK: Reviews

  private mutating func reviewVerdicts(_ pass: inout Pass) {
    if settings.comparesVerdicts, let master = isMaster ? pass.here : peers.newest(of: peers.masters(pass.context)) {
      let standsIn: Bool =
        isMaster ? ownership.isProvisional : peers[master].record?.displaced?.isBarred == false
      if !standsIn {
        probes.following.noteMaster(pass.context.ids[master], isNew: publicState != .initial, at: pass.now)
      }
    }
    probes.compare(in: id, masterSince: isMaster ? since : nil, settings, peers, &pass)
  }

  private mutating func reviewBGPSessions(_ pass: inout Pass) {
    guard settings.delivery.bgp != nil, election.hasOneMaster else { return delivery.bgpSessions = BGPSessionWatch() }
    delivery.bgpSessions.review(servable, isMaster: isMaster, peers, &pass)
  }

  private mutating func reviewCandidacy(_ pass: inout Pass) {
    let rank = ineligibility(pass.context) == nil ? ownRank(pass.context) : nil
    guard rank != promotion.candidacy?.rank else { return }
    if rank?.lacking != promotion.candidacy?.rank.lacking || lacksPrograms(pass.context) || !probes.stale.isEmpty {
      pass.tellPeers()
    }
    // A new candidate checks for address conflicts, except in `init`, where the check ran when listening began.
    if promotion.candidacy == nil, publicState == .backup || publicState == .fault { askForOwners(&pass) }
    // A peer that declined an optional handover may accept one that is now necessary.
    if rank == nil { peers.forgetRefusals() }
    promotion.stand(with: rank, at: pass.now)
  }

  /// Starts or stops pinging the VIPs, depending on whether an unheard master may be serving them.
  private mutating func reviewPing(_ pass: inout Pass) {
    guard case .native(var native) = election, pass.context.pingsVIP || native.ping != nil else { return }
    let isCandidate: Bool = promotion.candidacy != nil || isDraining || isEntitled(pass.context)
    if pass.context.pingsVIP, !isMaster, !pass.context.isLeaving || isDraining, handover?.phase != .release,
      settings.isPingable,
      settings.priorities[pass.here] != nil,
      native.needsPing(after: isCandidate ? handovers.lastMaster : nil, settings, peers, pass.context)
    {
      native.keepPinging(id, isListening: publicState == .initial, settings, peers, &pass)
    } else {
      native.stopPinging(id, &pass)
    }
    election = .native(native)
  }

  private mutating func sendPing(_ pass: inout Pass) {
    guard case .native(var native) = election, native.ping != nil else { return }
    native.sendPing(id, to: servable, &pass)
    election = .native(native)
  }

  /// Logs which node is the group's master, if that has changed.
  private mutating func reviewObservedMaster(_ pass: inout Pass) {
    let isWatching: Bool = publicState != .initial && !isMaster
    switch election {
    case .native(var native):
      native.reviewObserved(isWatching: isWatching, settings.name, peers, promotion, &pass)
      election = .native(native)
    case .vrrp(var vrrp):
      vrrp.reviewObserved(isWatching: isWatching, settings.name, term: terms.current, &pass)
      election = .vrrp(vrrp)
    case .anycast(var anycast):
      anycast.reviewObserved(isWatching: isWatching, settings.name, peers, &pass)
      election = .anycast(anycast)
    }
  }

  private mutating func reviewTerms(_ pass: inout Pass) {
    for (node, peer) in peers.enumerated() where pass.context.peers[node].isAlive {
      if let record = peer.record { terms.hear(record.term, ofMaster: record.state == .master) }
    }
    if !isMaster, terms.catchUp() { keepTerm(&pass) }
  }

  /// Saves the current term in the state file.
  func keepTerm(_ pass: inout Pass) { pass.emit(.keepTerm(group: id, terms.current)) }
}
