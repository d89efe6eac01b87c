// Resolves a split brain after a partition or a pause. One master yields, and the other raises its term and announces
// the VIPs again.
//
// Both must reach the same decision. So either both apply the same criterion, such as rank, or the better master
// decides alone and the other waits for its report.

import Base
import Heartbeats

extension Group {
  private enum Verdict {
    case stays
    /// This node stays master for now, and the two masters are compared again at `until`.
    case waits(for: Alarm, until: Instant)
    case yields(Reason)
  }

  /// Yields to another master that has the better claim, even while the kernel is still adding the VIPs here.
  /// Docs/Design/Election.md#split-brain
  mutating func decideYielding(_ pass: inout Pass) -> RuleResult {
    // Only the native election is handled here: VRRP resolves a split brain by advertisements, and anycast has none.
    guard case .native = election else { return .settled }
    for rival in peers.servingMasters(pass.context) {
      // A report from an older term may have been queued while this agent was stalled, so the next report is awaited.
      if peers[rival].record?.term ?? 0 < terms.current, !peers[rival].hasSpoken(since: since) {
        peers.request.takesAnyReport = true
        continue
      }
      noteRival(pass.context.names[rival], isAnycast: peers[rival].record?.isAnycast == true, &pass)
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
    case .yieldedToSuccessor, .yieldedUnheard: noteInterruption(&pass)
    case .yieldedToOldMaster where drainsBack(to: rival, pass.context):
      guard let handover else { return offer(to: rival, cause: .hiccup, &pass) }
      if !isHolding { pass.wait(for: .phaseDeadline, until: handover.deadline) }
      return .settled
    case .yieldedToOldMaster: giveBack(to: rival, &pass)
    // The whole network may have been down, which is no reason for the winner to restart anything.
    default: if settings.runHooks == .whenFinal { hooks.annul(settings, pass.context) }
    }
    handovers.current = nil
    release(next: .backup(reason, hasYielded: true), &pass)
    return .changed
  }

  /// Whether the node stands in for this master or has reached nobody, and so will yield once it hears that this master
  /// never lost its lease.
  func isStandIn(_ node: Int, _ context: Context) -> Bool {
    let status: PeerStatus = context.peers[node]
    guard isHolding || isAcquiring, status.isAlive, !ownership.standsIn(for: context.ids[node]) else { return false }
    return peers.standsInForThisNode(node, context)
      || peers[node].record?.reception?.isUnreached == true && status.hadTraffic == true
  }

  /// Whether this provisional master yields by a handover, so that its connections are drained. It does not if
  /// `before-` hooks are configured, since they would prolong the split brain.
  private func drainsBack(to master: Int, _ context: Context) -> Bool {
    if let handover {
      // The offer's deadline also bounds the wait for the kernel, since the other master announces nothing meanwhile.
      return handover.phase == .offer && handover.peer == master && (isHolding || context.now < handover.deadline)
    }
    return isHolding && settings.delivery.mayForward(after: .hiccup) && settings.hookTimeout == .zero
      && peers[master].refusedUntil == nil && isLossless(master, context)
  }

  /// Raises the remaining master's term above all others, and announces the VIPs again once it is alone.
  /// Docs/Design/Election.md#split-brain
  mutating func decideAfterSplitBrain(_ pass: inout Pass) -> RuleResult {
    for rival in peers.masters(pass.context) {
      // This node is a provisional master that is about to yield to the old one, so it must not raise its term.
      if peers[rival].record?.servesOn != nil { return .settled }
      // While this node waits for an unsupported master to yield, the two would keep outbidding each other.
      if pass.context.peers[rival].version?.isSupported == false, peers.isServing(rival, pass.context) {
        return .settled
      }
      if peers.offerer(pass.context) == rival, handover == nil, isStandIn(rival, pass.context) { answerOffers(&pass) }
    }
    let former = terms.current
    // The winner's term must stand above every term that anybody held, even if that was only heard of while this node
    // was adding the addresses.
    if terms.ofMasters >= terms.current { raiseTerm(above: terms.ofMasters, &pass) }
    // A peer may remember a higher term, for example after this node lost its state file. The term of a live master
    // that only this node cannot hear is left out: the two masters would keep outbidding each other and redirecting the
    // neighbours.
    let highest: UInt64 = peers.highestOrphanedTerm(pass.context)
    if highest > terms.current { raiseTerm(above: highest, &pass) }
    // The VIPs are announced only once no other master is left. A master that may still yield would draw clients away
    // from their connections.
    guard state.mastership?.hasRival == true, !addresses.isContested,
      !peers.knowsOtherMaster(of: settings, pass.context)
    else { return terms.current == former ? .settled : .changed }
    state.updateMastership { ($0.hasRival, $0.metRivalAt) = (false, nil) }
    announceAnew(pass.context)
    return .changed
  }

  /// Records the first meeting with another master. It is logged as a split brain, unless that master runs anycast.
  mutating func noteRival(_ name: String, isAnycast: Bool = false, _ pass: inout Pass) {
    guard let mastership = state.mastership, mastership.metRivalAt == nil else { return }
    state.updateMastership { $0.meetRival(at: pass.now) }
    // The other master may be waiting for this node's report to decide which of them yields.
    if case .native = election { pass.tellPeers() }
    if !isAnycast { pass.journal(.group(settings.name, .rivalSeen(node: name))) }
  }

  /// Decides which of two masters yields, first by working heartbeats, then by the later primary, then by BGP sessions.
  private func verdict(against rival: Int, _ context: Context) -> Verdict {
    if context.peers[rival].version?.isSupported == false { return verdict(againstUnsupported: rival, context) }
    let name: String = context.names[rival]
    // A rival that does not hear this node can never learn that it should yield, so this node yields. It waits one
    // detection time, because after a partition each side sends its first heartbeats before it has heard the other.
    if let oneWaySince = context.peers[rival].oneWaySince {
      let end: Instant = oneWaySince + context.timing.detectionTime() + context.roundTrip * 2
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

  /// An unsupported release decides by other rules, so both masters might stay unless this one yields. If both yield,
  /// an ordinary takeover follows. A master that could not take the group again first gives the rival time to yield.
  private func verdict(againstUnsupported rival: Int, _ context: Context) -> Verdict {
    if ineligibility(context) != nil || isHandoverOnly(context.here, context), let met = state.mastership?.metRivalAt {
      let end: Instant = met + context.timing.detectionTime() + context.roundTrip * 2
      if context.now < end { return .waits(for: .unsupportedRival, until: end) }
    }
    return .yields(.yieldedToUnsupported(node: context.names[rival]))
  }

  /// Whether a node reports that it has taken the group from this one.
  private func isDisplaced(by node: Int, _ context: Context) -> Bool {
    peers[node].record?.displaced?.node == context.ids[context.here]
  }

  /// Returns why this node yields to a rival that serves equally well, or nil if it stays master. The criteria are
  /// ride-through, manual handovers, rank and time served.
  private func reasonToYield(to rival: Int, _ context: Context) -> Reason? {
    let name: String = context.names[rival]
    let isDisplaced: Bool = isDisplaced(by: rival, context)
    let standsIn: Bool = ownership.standsIn(for: context.ids[rival]) || wasCutOff(from: rival, context)
    if isStandIn(rival, context) {
      let isUnfit: Bool = ineligibility(context).map { $0 != .holdDown } ?? false
      return isUnfit && peers[rival].record?.isEligible == true ? .yieldedToSuccessor(node: name) : nil
    }
    if standsIn, !peers.standsInForThisNode(rival, context) {
      return peers[rival].record?.servesOn == nil ? nil : .yieldedToOldMaster(node: name)
    }
    // A master that is barred for its crashes yields to its successor.
    if isDisplaced != (ownership.displaced?.node == context.ids[rival]) {
      return isDisplaced ? .yieldedToSuccessor(node: name) : nil
    }
    if let record = peers[rival].record, record.isEligible == (ineligibility(context) == nil),
      record.lastingSince != ownership.record.handover?.term
    {
      return record.lastingSince ?? 0 > ownership.record.handover?.term ?? 0 ? .yieldedToChosen(node: name) : nil
    }
    if isPreferred(rival, context) { return isJudged(by: rival, context) ? nil : .yielded(node: name) }
    return hasServedLonger(rival, context) ? .yieldedToIncumbent(node: name) : nil
  }

  /// Whether the rival is the better master: it alone is eligible, or both are equal in that and it ranks higher.
  private func isPreferred(_ rival: Int, _ context: Context) -> Bool {
    guard let record = peers[rival].record else { return false }
    let isAble = ineligibility(context) == nil
    let rank = Rank(record, address: context.addresses[rival])
    return record.isEligible == isAble ? rank > ownRank(context) : record.isEligible
  }

  // MARK: Seniority

  /// Whether this node waits for a higher-ranked rival to decide which of them has served longer. The rival reports
  /// `masterSince` for as long as it may still yield.
  private func isJudged(by rival: Int, _ context: Context) -> Bool {
    guard let record = peers[rival].record, record.isEligible == (ineligibility(context) == nil) else { return false }
    return record.masterSince != nil && isPreferred(rival, context)
  }

  /// Whether an equally eligible rival has been master for longer than this node. A lead of less than a detection time
  /// does not count, since hosts that start together take a group at about the same time.
  private func hasServedLonger(_ rival: Int, _ context: Context) -> Bool {
    guard settings.keepsMaster, case .master(let mastership) = state, let record = peers[rival].record,
      record.isEligible == (ineligibility(context) == nil), record.masterSince != nil,
      let start = peers[rival].masterSince
    else { return false }
    return start + context.timing.detectionTime() < mastership.since
  }

  /// Returns the `masterSince` time to report to a peer. Nil if time served does not decide a split brain in this
  /// group, or if this master has already decided to stay against that peer.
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
    if other != hooks.hooklessTerm, !hearsAllHooks(pass.context) { repeatMasterHook() }
  }
}
