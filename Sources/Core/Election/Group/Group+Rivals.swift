// Two masters of one group, after a partition or a pause: one of them yields, and the other sees to it that terms and
// neighbours agree.
//
// Both must reach the same verdict. So either the criterion is the same on both sides, such as ranks, or the better one
// of the two decides alone and the other one waits for what it says.

import Base

extension Group {
  private enum Verdict {
    case stays
    /// This node stays for now, and the question is asked again at this time.
    case waits(for: Alarm, until: Instant)
    case yields(Reason)
  }

  /// Yields to another master that has the better claim, even while the kernel is still adding the VIPs here.
  /// Docs/Design/Election.md#split-brain
  mutating func decideYielding(_ pass: inout Pass) -> RuleResult {
    // Virtual routers settle that among themselves.
    guard case .native = election else { return .settled }
    for rival in peers.servingMasters(pass.context) {
      // The report of an earlier master may have been queued while this agent was away. Its next one shows if it holds.
      if peers[rival].record?.term ?? 0 < terms.current, !peers[rival].hasSpoken(since: since) {
        peers.request.takesAnyReport = true
        continue
      }
      noteRival(rival, &pass)
      switch verdict(against: rival, pass.context) {
      case .stays: break
      case .waits(let alarm, let end): pass.wait(for: alarm, until: end)
      case .yields(let reason): return giveWay(to: rival, because: reason, &pass)
      }
    }
    return .settled
  }

  private mutating func giveWay(to rival: Int, because reason: Reason, _ pass: inout Pass) -> RuleResult {
    switch reason {
    case .yieldedToSuccessor: noteInterruption(&pass)
    case .yieldedToOldMaster where drainsBack(to: rival, pass.context):
      return handover == nil ? offer(to: rival, cause: .hiccup, &pass) : .settled
    case .yieldedToOldMaster:
      if delivery.rideThrough.wasPreemptionHeld(beforeStandingInFor: pass.context.ids[rival]) {
        handovers.isPreemptionHeld = true
      }
      delivery.rideThrough.handedOver(to: rival, settings, peers, &pass)
    default: break
    }
    handovers.current = nil
    release(next: .backup(reason, hasYielded: true), &pass)
    return .changed
  }

  /// Whether a node stands in for this master, and will yield once it hears that this one has never lost its lease.
  func isStandIn(_ node: Int, _ context: Context) -> Bool {
    (isHolding || isAcquiring) && context.peers[node].isAlive && context.peers[node].knowsIncumbency
      && peers.standsInForThisNode(node, context)
      && !delivery.rideThrough.standsIn(for: context.ids[node])
  }

  /// Whether a stand-in yields by a handover, so that its connections are drained. Two masters wait for no hook.
  private func drainsBack(to master: Int, _ context: Context) -> Bool {
    if let handover { return handover.phase == .offer && handover.peer == master }
    return isHolding && settings.delivery.link?.drain != nil && settings.hookTimeout == .zero
      && peers[master].refusedUntil == nil && isLossless(master, context)
  }

  /// Raises the remaining master's term above all others, and announces the VIPs again once it is alone.
  /// Docs/Design/Election.md#split-brain
  mutating func decideAfterSplitBrain(_ pass: inout Pass) -> RuleResult {
    for rival in peers.masters(pass.context) {
      // A stand-in is about to yield.
      if peers[rival].record?.servesOn != nil { return .settled }
      if peers.offerer(pass.context) == rival, handover == nil, isStandIn(rival, pass.context) { answerOffers(&pass) }
    }
    let former = terms.current
    // The winner's term must stand above every term that anybody held, even if that was only heard of while this node
    // was adding the addresses.
    if terms.ofMasters >= terms.current { raiseTerm(above: terms.ofMasters, &pass) }
    // A peer remembers a term that this node does not, such as one from before its memory was lost. But a term from
    // another master that lives, and is cut off from this one alone, is left to that one: the two would outbid each
    // other, and take turns with the neighbours.
    let highest: UInt64 = peers.highestOrphanedTerm(pass.context)
    if highest > terms.current { raiseTerm(above: highest, &pass) }
    // A master that may yet yield would draw clients away from their connections, so it waits until it is alone.
    guard state.mastership?.hasRival == true, !addresses.isContested,
      !peers.knowsOtherMaster(of: settings, pass.context)
    else { return terms.current == former ? .settled : .changed }
    state.updateMastership { ($0.hasRival, $0.hasMetRival) = (false, false) }
    announceAnew(pass.context)
    return .changed
  }

  private mutating func noteRival(_ rival: Int, _ pass: inout Pass) {
    guard state.mastership?.hasMetRival == false else { return }
    state.updateMastership { ($0.hasRival, $0.hasMetRival) = (true, true) }
    // It may be waiting for what this node says now.
    pass.tellPeers()
    guard peers[rival].record?.isAnycast != true else { return }
    pass.journal(.rivalSeen(group: settings.name, node: pass.context.names[rival]))
  }

  /// Compares the two masters by what clients need most: working heartbeats, the later primary, and BGP sessions.
  private func verdict(against rival: Int, _ context: Context) -> Verdict {
    let name: String = context.names[rival]
    // A rival that does not hear us can never learn that it should yield, so we do; but not on the first heartbeat,
    // for after a partition each side's first ones were written before it heard the other.
    if let oneWaySince = context.peers[rival].oneWaySince {
      let end: Instant = oneWaySince + context.timing.detectionTime()
      return context.now < end ? .waits(for: .oneWayRival, until: end) : .yields(.yieldedUnheard(node: name))
    }
    if let prevails = primary.prevails(over: rival, peers, context) {
      return prevails ? .stays : .yields(.yieldedToPrimary(node: name))
    }
    switch delivery.bgpSessions.verdict(against: peers[rival].record, context) {
    case .undecided(let end)?: return .waits(for: .session, until: end)
    case .stays?: return .stays
    case .yields?:
      return .yields(isDisplaced(by: rival, context) ? .yieldedToSuccessor(node: name) : .yieldedToRouted(node: name))
    case nil: return reasonToYield(to: rival, context).map(Verdict.yields) ?? .stays
    }
  }

  /// Whether a node reports that it has taken the group from this one.
  private func isDisplaced(by node: Int, _ context: Context) -> Bool {
    peers[node].record?.displaced?.node == context.ids[context.here]
  }

  /// Compares two masters that serve equally well by ride-through, manual handovers, rank and seniority. Nil if this
  /// node stays.
  private func reasonToYield(to rival: Int, _ context: Context) -> Reason? {
    let name: String = context.names[rival]
    let isDisplaced: Bool = isDisplaced(by: rival, context)
    let standsIn: Bool = delivery.rideThrough.standsIn(for: context.ids[rival]) && context.peers[rival].knowsIncumbency
    if isStandIn(rival, context) {
      let isUnfit: Bool = ineligibility(context).map { $0 != .holdDown } ?? false
      return isUnfit && peers[rival].record?.isEligible == true ? .yieldedToSuccessor(node: name) : nil
    }
    if standsIn, !peers.standsInForThisNode(rival, context) {
      return peers[rival].record?.servesOn == nil ? nil : .yieldedToOldMaster(node: name)
    }
    // A barred master yields. So does any beside an earlier release's stand-in, which hands the group back.
    if isDisplaced != (delivery.rideThrough.displaced?.node == context.ids[rival]) {
      return isDisplaced ? .yieldedToSuccessor(node: name) : nil
    }
    if let record = peers[rival].record, context.peers[rival].knowsIncumbency,
      record.isEligible == (ineligibility(context) == nil), record.lastingSince != handovers.lasting?.term
    {
      return record.lastingSince ?? 0 > handovers.lasting?.term ?? 0 ? .yieldedToChosen(node: name) : nil
    }
    if isPreferred(rival, context) { return isJudged(by: rival, context) ? nil : .yielded(node: name) }
    return hasServedLonger(rival, context) ? .yieldedToIncumbent(node: name) : nil
  }

  /// Whether another master is the better one: it may hold the group and this one may not, or it ranks higher.
  private func isPreferred(_ rival: Int, _ context: Context) -> Bool {
    guard let record = peers[rival].record else { return false }
    let isAble = ineligibility(context) == nil
    let rank = Rank(record, address: context.addresses[rival])
    return record.isEligible == isAble ? rank > ownRank(context) : record.isEligible
  }

  // MARK: Seniority

  /// Whether a better master is about to decide who has served longer: it says so as long as it may yield.
  private func isJudged(by rival: Int, _ context: Context) -> Bool {
    guard let record = peers[rival].record, record.isEligible == (ineligibility(context) == nil) else { return false }
    return record.masterSince != nil && isPreferred(rival, context)
  }

  /// Whether another master, which is not better but may hold the group as well, has served for longer than this one. A
  /// little longer does not count: hosts that start together take a group at about the same time.
  private func hasServedLonger(_ rival: Int, _ context: Context) -> Bool {
    guard settings.keepsMaster, case .master(let mastership) = state, let record = peers[rival].record,
      record.isEligible == (ineligibility(context) == nil), record.masterSince != nil,
      let start = peers[rival].masterSince
    else { return false }
    return start + context.timing.detectionTime() < mastership.since
  }

  /// Since when this master has served, if it lets that decide, and it is not decided yet with the node that it speaks
  /// to.
  func serviceBegan(towards node: Int?, _ context: Context) -> Instant? {
    guard settings.keepsMaster, case .master(let mastership) = state else { return nil }
    if let node, context.peers[node].isAlive, peers[node].record?.state == .master, !isPreferred(node, context),
      !hasServedLonger(node, context), !delivery.bgpSessions.awaitsPin(of: peers[node].record, context)
    {
      return nil
    }
    return mastership.since
  }

  private mutating func raiseTerm(above other: UInt64, _ pass: inout Pass) {
    guard terms.raise(above: other) else { return }
    keepTerm(&pass)
    pass.tellPeers()
    // Another node was master, perhaps unheard, and neighbours may have cached its MAC address.
    state.updateMastership { $0.hasRival = true }
    repeatMasterHook()
  }
}
