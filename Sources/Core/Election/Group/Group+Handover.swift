// Both sides of a handover, as `Handover` draws them: the master offers the group, and takes it back should the
// successor fail; the successor answers offers, and accepts what is released to it.

import Base
import Heartbeats

extension Group {
  /// Looks whether the phase is answered, failed, or to be sent again. Whether the state changed.
  mutating func resolveHandover(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let handover else { return false }
    let record = peers[handover.peer].record
    let answer = record.flatMap { $0.handoverPeer == context.ids[context.here] ? $0.handover : nil }
    switch handover.phase {
    case .none:
      handovers.current = nil
      return true
    case .request:
      return false
    case .demand:
      // Ends with the operator's request.
      if handovers.request == nil { return endHandover(&outbox) }
    case .offer:
      guard isHolding else { return false }
      // The answer may be the first report since a reload.
      // An operator's request was checked for handicaps where it was made, and may overrule them.
      if !handover.cause.isForced,
        let refusal = loss(on: handover.peer, inPlaceOf: context.here, isForced: handover.cause == .operator, context)
      {
        failOffer(to: handover.peer, because: refusal, context, &outbox)
        // It has refused nothing: it is asked again as soon as nothing would be lost, or the group has to move.
        peers[handover.peer].refusedUntil = nil
        return true
      }
      if answer == .ready {
        let reason: Reason = reason(ofHandoverTo: handover.peer, handover.cause, context)
        guard prepareRelease(because: reason, context, &outbox) else { break }
        release(to: handover.peer, cause: handover.cause, context, &outbox)
        return true
      }
      let isAble: Bool =
        peers.canSucceed(handover.peer, byOperator: handover.cause == .operator, context)
        || handover.cause.movesUnhealthyGroup && peers.canKeep(handover.peer, context)
        || peers.report(of: handover.peer, context)?.servesOn != nil
      if answer == .refuse || !isAble {
        let name = context.names[handover.peer]
        failOffer(to: handover.peer, because: "\(name) is not ready to take over", context, &outbox)
        return true
      }
    case .ready:
      guard peers.offerer(context) == handover.peer, publicState == .backup || isHolding || acceptsUnhealthy(context)
      else {
        return endHandover(&outbox)
      }
    case .refuse:
      if peers.offerer(context) != handover.peer { return endHandover(&outbox) }
    case .release:
      let isAlive = context.peers[handover.peer].isAlive
      if isAlive, let record, record.state == .master, record.term >= terms.current { return endHandover(&outbox) }
      // A refusal with a term older than the release's refers to the offer.
      if !isAlive || answer == .refuse && record.map({ $0.term >= terms.current }) ?? false {
        return releaseFailed(to: handover.peer, context, &outbox)
      }
      if !handover.isWithdrawn, !alarms.wait(for: .withdrawal, until: handover.deadline - Handover.withdrawal, context)
      {
        handovers.current?.isWithdrawn = true
        outbox.isDirty = true
      }
    }
    return repeatPhase(context, &outbox)
  }

  /// Sends the phase again, or gives it up. Whether the state changed.
  private mutating func repeatPhase(_ context: Context, _ outbox: inout Outbox) -> Bool {
    // A hook that was run meanwhile may have given it more time.
    guard let handover else { return true }
    if !alarms.wait(for: .phaseDeadline, until: handover.deadline, context) {
      // A successor that is alive has to say that it has not taken over: its report may be what got lost.
      peers.request.takesAnyReport =
        handover.phase == .release && !peers.hasReported(handover.peer, since: handover.deadline, context)
        && context.now < handover.deadline + timeout(context)
      guard peers.request.takesAnyReport else { return expire(handover, context, &outbox) }
      peers.request.isDue = true
    }
    handovers.repeatPhase(context, &alarms, &outbox)
    return false
  }

  private mutating func expire(_ handover: Handover, _ context: Context, _ outbox: inout Outbox) -> Bool {
    let name = context.names[handover.peer]
    switch handover.phase {
    case .offer: failOffer(to: handover.peer, because: "\(name) did not answer the offer", context, &outbox)
    case .release: return releaseFailed(to: handover.peer, context, &outbox)
    case .none, .request, .demand, .ready, .refuse: handovers.current = nil
    }
    return true
  }

  /// Always returns true, since the state changes.
  private mutating func endHandover(_ outbox: inout Outbox) -> Bool {
    handovers.end(&outbox)
    return true
  }

  private func reason(ofHandoverBy node: Int, _ record: GroupRecord, _ context: Context) -> Reason {
    let isReadable: Bool = record.cause == .degraded && (record.probeList ?? settings.probeList) == settings.probeList
    return .handedOverBy(
      node: context.names[node],
      cause: record.cause,
      probes: isReadable ? probes.weights(in: record.verdicts) : []
    )
  }

  func reason(ofHandoverTo node: Int, _ cause: HandoverCause, _ context: Context) -> Reason {
    let weights: [String] = probes.weights(in: health.packedVerdicts)
    let names: [String] = cause == .degraded ? weights + probes.stale.names.filter { !weights.contains($0) } : []
    return .handedOverTo(node: context.names[node], cause: cause, probes: names)
  }

  // MARK: The master

  /// The best successor for a move that nothing forces: no address is given up for it.
  func equalSuccessor(_ context: Context) -> Int? {
    peers.bestSuccessor(context) { !isLessAble($0, context) && isLossless($0, context) && !peers.isRestarting($0) }
  }

  /// The best successor for a move that cannot wait.
  func urgentSuccessor(_ context: Context) -> Int? {
    let isFit = { (node: Int) -> Bool in handicap(of: node, beside: context.here, context) == nil }
    return equalSuccessor(context) ?? peers.bestSuccessor(context) { isFit($0) && !peers.isRestarting($0) }
      ?? peers.bestSuccessor(context, where: isFit) ?? peers.bestSuccessor(context)
  }

  /// The node to hand over to, once a probe has not run here for too long. It must be no worse in any other respect.
  mutating func successorForStaleProbe(_ context: Context) -> Int? {
    guard !probes.stale.isEmpty else { return nil }
    let lostPoints: Int = (settings.priorities[context.here] ?? 0) - effectivePriority(context)
    let successor: Int? = peers.bestSuccessor(context) { node in
      guard let record = peers[node].record, probes.stale.pass(in: record, settings) else { return false }
      return record.failedHooks.programs != .cannotTakeOver && !record.isRestarting && record.dampedSeconds == 0
        && Int(record.priority) - Int(record.effectivePriority) <= lostPoints
        && !isLessAble(node, context) && isLossless(node, context)
    }
    return probes.stale.review(hasSuccessor: successor != nil, masterSince: since, at: context.now) ? successor : nil
  }

  /// Whether a planned move may go from here to a node.
  func isLossless(_ node: Int, _ context: Context) -> Bool {
    missingAddresses(on: node, context) == nil && handicap(of: node, beside: context.here, context) == nil
  }

  /// The harm that a planned move would do, as a refusal; nil when it would do none.
  ///
  /// - Parameter isForced: Whether a handicap is accepted.
  func loss(on node: Int, inPlaceOf master: Int, isForced: Bool, _ context: Context) -> String? {
    let handicap: Handicap? = isForced ? nil : handicap(of: node, beside: master, context)
    return peers.missingAddresses(on: node, of: master, settings)?.refusal(
      toMove: settings.name,
      to: context.names[node]
    )
      ?? handicap?.refusal(toMove: settings.name, to: context.names[node])
  }

  /// Either node may be this one.
  func handicap(of node: Int, beside master: Int, _ context: Context) -> Handicap? {
    let failures = { (node: Int) -> HookSet in
      (node == context.here ? context.host.failedHooks[id] : peers[node].record?.failedHooks) ?? HookSet()
    }
    return Handicap(failures(node), master: failures(master))
  }

  /// Whether a failback to this node is known to do no harm. A restart forgets that the provider has failed, so its
  /// first check is waited for.
  func isFitToReplace(_ master: Int, _ context: Context) -> Bool {
    addresses.missing == nil && !probes.reprieves.isActive && context.host.providerStages[id] != .untried
      && handicap(of: context.here, beside: master, context) == nil && (probes.stale.isEmpty || !ranksLast(context))
  }

  /// The VIPs of this node that another one's configuration lacks.
  func missingAddresses(on node: Int, _ context: Context) -> MissingAddresses? {
    peers.missingAddresses(on: node, of: context.here, settings)
  }

  /// Warns if the group goes to a node that will not serve all of its VIPs.
  func warnOfLoss(to successor: Int, _ context: Context, _ outbox: inout Outbox) {
    guard let missing = missingAddresses(on: successor, context) else { return }
    outbox.journal(.addressesDropped(group: settings.name, missing, node: context.names[successor]))
  }

  /// Whether a node can serve fewer of the addresses, or reaches fewer routers, than the one that holds the group.
  func isLessAble(_ node: Int, than master: Int? = nil, _ context: Context) -> Bool {
    let lacking = { (node: Int) in
      node == context.here ? self.lacking(context) : Int(peers[node].record?.lacking ?? 0)
    }
    let excess: Int = lacking(node) - lacking(master ?? context.here)
    // Writes belong on the primary, even if some routers do not reach it.
    guard excess == 0, !settings.followsPrimary else { return excess > 0 }
    return reachability(of: node, context).bgpSessions?.isBehind(reachability(of: master, context).bgpSessions) == true
  }

  /// Asks a node whether it can take over, unless many other groups move first. Whether it did.
  mutating func offer(
    to successor: Int,
    cause: HandoverCause,
    _ context: Context,
    _ outbox: inout Outbox
  ) -> Bool {
    if cause != .operator, waitForSlot(of: .handover, context, &outbox) { return false }
    let timeout =
      (settings.hooks[.beforePromote]?.timeout ?? .zero) + DeliveryState.preparationTime(settings.delivery)
    handovers.begin(
      Handover(.offer, with: successor, cause: cause, timeout: timeout, context),
      context,
      &alarms,
      &outbox
    )
    // Discard the successor's answer to an earlier offer.
    peers[successor].record?.handover = .none
    outbox.journal(.handoverBegan(group: settings.name, to: context.names[successor], cause: cause))
    return true
  }

  /// Gives an offer up; the group stays here, unless there is another successor to be asked.
  mutating func failOffer(
    to successor: Int,
    because cause: String,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    abandonMove()
    // A successor that has died meanwhile is asked anew when it is heard again.
    if context.peers[successor].isAlive { peers[successor].refusedUntil = context.now + .seconds(10) }
    outbox.isDirty = true
    outbox.journal(.handoverFailed(group: settings.name, to: context.names[successor], cause: cause))
    if handovers.request?.target == successor { handovers.answer(.refused(cause), &outbox) }
  }

  /// The successor has not accepted the release: the election goes on without it. Always returns true.
  mutating func releaseFailed(to successor: Int, _ context: Context, _ outbox: inout Outbox) -> Bool {
    let name = context.names[successor]
    failOffer(to: successor, because: "\(name) did not take over", context, &outbox)
    let time: Instant = max(context.now, context.holdDownUntil ?? context.now)
    handovers.noteUnaccepted(Handovers.UnacceptedRelease(successor: name, term: terms.current, at: time))
    guard peers.incumbent(context) == nil else { return true }
    let ineligibility = ineligibility(context)
    let mayTakeBack =
      switch state {
      case .backup where isDraining: mayTakeBackDrained(context)
      // In hold-down, the reports just read may predate this node's release.
      case .backup: (ineligibility?.allowsTakingBack ?? true) && !context.isHeldDown
      case .fault: ineligibility.map { mayStay(though: $0, context) } ?? false
      case .initial, .master: false
      }
    if mayTakeBack { _ = promote(term: terms.next, because: .successorFailed(node: name), context, &outbox) }
    return true
  }

  /// Takes back a released group that no node accepted, once all peers are unhealthy too: the last may have failed
  /// while it waited for the successor, or this node for the answer of a hook. Whether it did; nil if there is no such
  /// release.
  mutating func reclaimWhileUnhealthy(_ probeFailure: Ineligibility, _ context: Context, _ outbox: inout Outbox)
    -> Bool?
  {
    guard let release = handovers.unaccepted, release.term == terms.current, handover == nil,
      peers.incumbent(context) == nil,
      mayStay(though: probeFailure, context)
    else { return nil }
    if promotion.permits.hook == nil {
      guard promotion.permits.pause.refusal == nil, !context.isHeldDown,
        addresses.availability.fadingLink(settings, context) == nil
      else { return false }
      // A healthy node may have taken the group meanwhile.
      if peers.lacksReport(context, from: { _, peer, _ in !peer.hasSpoken(since: release.at) }) {
        peers.request.send(context, &alarms, &outbox)
        return false
      }
    }
    return promote(term: terms.next, because: .successorFailed(node: release.successor), context, &outbox)
  }

  // MARK: The successor

  /// Accepts the group if its old master has released it to this node. Whether it did.
  mutating func acceptRelease(_ context: Context, _ outbox: inout Outbox) -> Bool {
    for node in peers.indices {
      // Where another node is master in its term, or a later one, a release has come too late.
      guard let record = peers.openRelease(of: node, terms, context),
        !peers.hasMaster(besides: node, since: record.term, context)
      else { continue }
      let reason: Reason = reason(ofHandoverBy: node, record, context)
      let isDone = promote(
        term: terms.accepting(record.term),
        because: reason,
        masterSince: peers[node].masterSince,
        context,
        &outbox
      )
      guard isDone else { return false }
      terms.noteAccepted(record.term)
      noteHandover(by: record, context, &outbox)
      return true
    }
    return false
  }

  /// Says that this node is ready, to a master that offers.
  mutating func answerOffers(_ context: Context, _ outbox: inout Outbox) {
    guard let master = peers.offerer(context), let record = peers[master].record else { return }
    if record.handover == .release, !terms.isOpen(record.term) { return refuseOffers(context, &outbox) }
    if handover?.phase == .ready, handover?.peer == master { return }
    if !isElectable(context) { return refuseOffers(context, &outbox) }
    // Without a vote of its own, it might wait for a majority while the VIPs are down.
    if let quorum = quorum(context), needsMajority, alarms.wait(for: .vote, until: quorum.muteUntil, context) { return }
    // Asked before it is said, so that the addresses are nowhere only for as long as they ever are.
    let reason: Reason = reason(ofHandoverBy: master, record, context)
    guard isMaster || obtain(.hook, for: reason, context, &outbox),
      delivery.isIdle && peers.allSatisfy({ $0.record?.drain == nil })
        || delivery.prepare(for: master, drainRules(context), &alarms, &operations, &outbox)
    else { return }
    let timeout = settings.hooks[.beforeRelease]?.timeout ?? .zero
    handovers.begin(
      Handover(.ready, with: master, cause: record.cause, timeout: timeout, context),
      context,
      &alarms,
      &outbox
    )
  }

  /// Says that this node cannot take over, to a master that offers or has released. A release that was refused is never
  /// accepted: the old master takes the group back as soon as it hears that.
  mutating func refuseOffers(_ context: Context, _ outbox: inout Outbox) {
    guard let master = peers.offerer(context), handover?.phase != .release else { return }
    if let record = peers[master].record, record.handover == .release { terms.noteRefused(record.term) }
    if handover?.phase == .refuse, handover?.peer == master { return }
    handovers.begin(Handover(.refuse, with: master, cause: .operator, context), context, &alarms, &outbox)
  }
}
