// Two masters of one group, after a partition or a pause: one of them yields, and the other sees to it that terms and
// neighbours agree.
//
// Both must reach the same verdict. So either the criterion is the same on both sides, such as ranks, or the better one
// of the two decides alone and the other one waits for what it says.

import Base
import Heartbeats

extension Group {
  /// One of two masters yields, also where the kernel still keeps it waiting. Whether this one does.
  mutating func considerYielding(_ context: Context, _ outbox: inout Outbox) -> Bool {
    // Virtual routers settle that among themselves.
    guard case .native = election else { return false }
    for rival in peers.servingMasters(context) {
      // The report of an earlier master may have been queued while this agent was away. Its next one shows if it holds.
      if peers[rival].record?.term ?? 0 < terms.current, !peers[rival].hasSpoken(since: since) {
        peers.request.takesAnyReport = true
        continue
      }
      noteRival(rival, context, &outbox)
      guard let reason = reasonToYield(to: rival, context) else { continue }
      switch reason {
      case .yieldedToSuccessor: noteInterruption(at: context.now, &outbox)
      case .yieldedToOldMaster:
        if drainsBack(to: rival, context) {
          return handover == nil && offer(to: rival, cause: .hiccup, context, &outbox)
        }
        if delivery.rideThrough.handedOver(to: rival, settings, peers, context, &outbox) {
          handovers.isPreemptionHeld = true
        }
      default: break
      }
      handovers.current = nil
      release(next: .backup(reason, hasYielded: true), &outbox)
      return true
    }
    return false
  }

  /// Whether a node stands in for this master, and will yield once it hears that this one has never lost its lease.
  func isStandIn(_ node: Int, _ context: Context) -> Bool {
    (isHolding || isAcquiring) && context.peers[node].isAlive && context.peers[node].knowsIncumbency
      && peers[node].record?.displaced == Displacement(node: context.ids[context.here], isBarred: false)
      && !delivery.rideThrough.standsIn(for: context.ids[node])
  }

  /// Whether a stand-in yields by a handover, so that its connections are drained. Two masters wait for no hook.
  private func drainsBack(to master: Int, _ context: Context) -> Bool {
    if let handover { return handover.phase == .offer && handover.peer == master }
    return isHolding && settings.delivery.link?.drain != nil && settings.hookTimeout == .zero
      && peers[master].refusedUntil == nil && isLossless(master, context)
  }

  /// A master that stays sees to it that terms and neighbours agree. Whether it has something to announce.
  mutating func considerRivals(_ context: Context, _ outbox: inout Outbox) -> Bool {
    for rival in peers.masters(context) {
      // A stand-in is about to yield.
      if peers[rival].record?.servesOn != nil { return false }
      if peers.offerer(context) == rival, handover == nil, isStandIn(rival, context) { answerOffers(context, &outbox) }
    }
    let former = terms.current
    // The winner's term must stand above every term that anybody held, even if that was only heard of while this node
    // was adding the addresses.
    if terms.ofMasters >= terms.current { raiseTerm(above: terms.ofMasters, context, &outbox) }
    // A peer remembers a term that this node does not, such as one from before its memory was lost. But a term from
    // another master that lives, and is cut off from this one alone, is left to that one: the two would outbid each
    // other, and take turns with the neighbours.
    let highest: UInt64 = peers.highestOrphanedTerm(context)
    if highest > terms.current { raiseTerm(above: highest, context, &outbox) }
    // A master that may yet yield would draw clients away from their connections, so it waits until it is alone.
    guard state.mastership?.hasRival == true, !addresses.isContested, !peers.knowsOtherMaster(of: settings, context)
    else { return terms.current != former }
    state.updateMastership { ($0.hasRival, $0.hasMetRival) = (false, false) }
    announceAnew(context)
    return true
  }

  private mutating func noteRival(_ rival: Int, _ context: Context, _ outbox: inout Outbox) {
    guard state.mastership?.hasMetRival == false else { return }
    state.updateMastership { ($0.hasRival, $0.hasMetRival) = (true, true) }
    // It may be waiting for what this node says now.
    outbox.isDirty = true
    guard peers[rival].record?.isAnycast != true else { return }
    outbox.journal(.rivalSeen(group: settings.name, node: context.names[rival]))
  }

  /// Why this node gives way to a rival; nil when it does not.
  private mutating func reasonToYield(to rival: Int, _ context: Context) -> Reason? {
    // A rival that does not hear us can never learn that it should yield, so we do; but not on the first heartbeat,
    // for after a partition each side's first ones were written before it heard the other.
    if let oneWaySince = context.peers[rival].oneWaySince {
      let end = oneWaySince + context.timing.detectionTime()
      return alarms.wait(for: .oneWayRival, until: end, context) ? nil : .yieldedUnheard(node: context.names[rival])
    }
    let name = context.names[rival]
    if let prevails = primary.prevails(over: rival, peers, context) {
      return prevails ? nil : .yieldedToPrimary(node: name)
    }
    let isDisplaced: Bool = peers[rival].record?.displaced?.node == context.ids[context.here]
    switch delivery.bgpSessions.verdict(against: peers[rival].record, context, &alarms) {
    case .stays?: return nil
    case .yields?: return isDisplaced ? .yieldedToSuccessor(node: name) : .yieldedToRouted(node: name)
    case nil: break
    }
    let standsIn: Bool = delivery.rideThrough.standsIn(for: context.ids[rival]) && context.peers[rival].knowsIncumbency
    if isStandIn(rival, context) {
      let isUnfit: Bool = ineligibility(context).map { $0 != .holdDown } ?? false
      return isUnfit && peers[rival].record?.isEligible == true ? .yieldedToSuccessor(node: name) : nil
    }
    if standsIn, peers[rival].record?.displaced != Displacement(node: context.ids[context.here], isBarred: false) {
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

  private mutating func raiseTerm(above other: UInt64, _ context: Context, _ outbox: inout Outbox) {
    guard terms.raise(above: other) else { return }
    keepTerm(&outbox)
    outbox.isDirty = true
    // Another node was master, perhaps unheard, and neighbours may have cached its MAC address.
    state.updateMastership { $0.hasRival = true }
    repeatMasterHook()
  }
}
