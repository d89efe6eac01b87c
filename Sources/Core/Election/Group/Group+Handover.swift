// Both sides of the protocol that `Handover` describes. The master offers the group, and takes it back if the successor
// fails. The successor answers offers, and accepts the release.

import Base
import Heartbeats
import Settings

extension Group {
  /// Advances this node's side of a handover: handles the peer's answer or a timeout, or repeats the last message.
  /// Docs/Design/Election.md#handover
  mutating func decideHandover(_ pass: inout Pass) -> RuleResult {
    guard let handover else { return .settled }
    switch handover.phase {
    case .none: handovers.current = nil
    case .request: return .settled
    case .offer: return isHolding ? decideOffer(handover, &pass) : .settled
    case .release: return decideRelease(handover, &pass)
    case .demand, .ready, .refuse:
      if isStillNeeded(handover, pass.context) { return decideRepeating(&pass) }
      handovers.end(&pass)
    }
    return .changed
  }

  /// Whether the handover message must still be repeated, because the operator's request or the master's offer that
  /// prompted it is still open.
  private func isStillNeeded(_ handover: Handover, _ context: Context) -> Bool {
    if handover.phase == .demand { return handovers.request != nil }
    guard peers.offerer(context) == handover.peer else { return false }
    return handover.phase == .refuse || publicState == .backup || isHolding || acceptsUnhealthy(context)
  }

  /// Returns the handover phase in the peer's latest report, or nil if that report is not addressed to this node.
  private func answer(to handover: Handover, _ context: Context) -> HandoverPhase? {
    peers[handover.peer].record.flatMap { $0.handoverPeer == context.ids[context.here] ? $0.handover : nil }
  }

  private enum OfferStatus {
    case open
    case accepted
    /// The successor has refused, or cannot take over any more.
    case declined
    /// The successor's latest report shows that it lacks VIPs or has a `Handicap`. The text is the message for the
    /// refusal.
    case harmful(String)
  }

  private func status(ofOffer offer: Handover, _ context: Context) -> OfferStatus {
    let successor: Int = offer.peer
    let isManual = offer.cause == .operator
    // The check is repeated because the successor's answer may be its first report since a reload. A manual handover
    // skips the handicap check, since the node that took the command has made it and `--force` may overrule it.
    if !offer.cause.isForced, let harm = loss(on: successor, inPlaceOf: context.here, isForced: isManual, context) {
      return .harmful(harm)
    }
    let answer: HandoverPhase? = answer(to: offer, context)
    if answer == .ready { return .accepted }
    let isAble: Bool =
      peers.canSucceed(successor, byOperator: isManual || offer.cause == .returned, context)
      || offer.cause.movesUnhealthyGroup && peers.canKeep(successor, context)
      || peers.report(of: successor, context)?.servesOn != nil
    return answer == .refuse || !isAble ? .declined : .open
  }

  /// Releases the group to a successor that is ready, or gives the offer up. Docs/Design/Election.md#handover
  private mutating func decideOffer(_ offer: Handover, _ pass: inout Pass) -> RuleResult {
    switch status(ofOffer: offer, pass.context) {
    case .open: return decideRepeating(&pass)
    case .accepted:
      let reason: Reason = reason(ofHandoverTo: offer.peer, offer.cause, pass.context)
      guard prepareRelease(because: reason, &pass) == .over else { return decideRepeating(&pass) }
      release(to: offer.peer, cause: offer.cause, &pass)
    case .declined:
      failOffer(to: offer.peer, because: "\(pass.context.names[offer.peer]) is not ready to take over", &pass)
    case .harmful(let harm):
      failOffer(to: offer.peer, because: harm, &pass)
      // The successor has not refused, so it may be asked again as soon as the move is harmless or necessary.
      peers[offer.peer].refusedUntil = nil
    }
    return .changed
  }

  /// Ends a release once the successor is master, has refused or has died. Docs/Design/Election.md#handover
  private mutating func decideRelease(_ release: Handover, _ pass: inout Pass) -> RuleResult {
    // A report with an older term than the release answers the earlier offer, and is ignored.
    let report: GroupRecord? = peers.report(of: release.peer, pass.context).flatMap {
      $0.term >= terms.current ? $0 : nil
    }
    if report?.state == .master {
      handovers.end(&pass)
      return .changed
    }
    if !pass.context.peers[release.peer].isAlive || report != nil && answer(to: release, pass.context) == .refuse {
      failRelease(to: release.peer, &pass)
      return .changed
    }
    if !release.isWithdrawn, pass.wait(for: .withdrawal, until: release.deadline - Handover.withdrawal) == .over {
      handovers.current?.isWithdrawn = true
      pass.tellPeers()
    }
    return decideRepeating(&pass)
  }

  /// Repeats the current handover message, or gives up at the deadline. Docs/Design/Election.md#handover
  private mutating func decideRepeating(_ pass: inout Pass) -> RuleResult {
    // The handover is read again, since a hook that has just begun may have moved its deadline.
    guard let handover else { return .changed }
    if pass.wait(for: .phaseDeadline, until: handover.deadline) == .over {
      peers.request.takesAnyReport = needsConfirmation(ofFailed: handover, pass.context)
      guard peers.request.takesAnyReport else {
        expire(handover, &pass)
        return .changed
      }
      peers.request.isDue = true
    }
    handovers.repeatPhase(&pass)
    return .settled
  }

  /// Whether a timed-out release must wait for the live successor to confirm that it has not taken over. The successor
  /// may be master already, and only its report lost.
  private func needsConfirmation(ofFailed handover: Handover, _ context: Context) -> Bool {
    // A stall may have kept the release from leaving until after its deadline, so an earlier report denies nothing.
    let sent: Instant = max(handover.deadline, context.wokeAt ?? handover.deadline)
    return handover.phase == .release && !peers.hasReported(handover.peer, since: sent, context)
      && context.now < handover.deadline + timeout(context)
  }

  private mutating func expire(_ handover: Handover, _ pass: inout Pass) {
    let name: String = pass.context.names[handover.peer]
    switch handover.phase {
    case .offer: failOffer(to: handover.peer, because: "\(name) did not answer the offer", &pass)
    case .release: failRelease(to: handover.peer, &pass)
    case .none, .request, .demand, .ready, .refuse: handovers.current = nil
    }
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

  /// Offers the group to a successor, unless the rate limit on moves makes this group wait.
  mutating func offer(to successor: Int, cause: HandoverCause, _ pass: inout Pass) -> RuleResult {
    if waitForHandoverSlot(cause: cause, &pass) == .pending { return .settled }
    let hookTime: Duration = settings.hooks[.beforePromote]?.timeout ?? .zero
    let timeout: Duration = hookTime + DeliveryState.preparationTime(settings.delivery, after: cause)
    handovers.begin(Handover(.offer, with: successor, cause: cause, timeout: timeout, pass.context), &pass)
    // Discard the successor's answer to an earlier offer.
    peers[successor].record?.handover = .none
    if settings.delivery.mayForward(after: cause) {
      pass.emit(.answerTransitProbes(settings.virtualAddresses, after: hookTime))
    }
    pass.journal(.group(settings.name, .handoverBegan(to: pass.context.names[successor], cause: cause)))
    return .changed
  }

  /// Records a failed offer. This node stays master for now, and may then ask another successor.
  mutating func failOffer(to successor: Int, because cause: String, _ pass: inout Pass) {
    abandonMove()
    // The owner gets another offer soon, since it may still have been in its hiccup. A dead node gets one as soon as it
    // is heard again.
    let isOwner: Bool = ownership.record.owner == .peer(pass.context.ids[successor])
    let pause: Duration = isOwner ? Timing.handoverTimeout : .seconds(10)
    if pass.context.peers[successor].isAlive { peers[successor].refusedUntil = pass.now + pause }
    pass.tellPeers()
    pass.journal(.group(settings.name, .handoverFailed(to: pass.context.names[successor], cause: cause)))
    if handovers.request?.target == successor { handovers.answer(.refused(cause), &pass) }
  }

  /// Gives up a release that the successor has not accepted, and takes the group back if this node may.
  private mutating func failRelease(to successor: Int, _ pass: inout Pass) {
    let name: String = pass.context.names[successor]
    failOffer(to: successor, because: "\(name) did not take over", &pass)
    let time: Instant = max(pass.now, pass.context.holdDownUntil ?? pass.now)
    handovers.noteUnaccepted(Handovers.UnacceptedRelease(successor: name, term: terms.current, at: time))
    guard mayUndoRelease(pass.context) else { return }
    _ = promote(term: terms.next, because: .successorFailed(node: name), &pass)
  }

  private func mayUndoRelease(_ context: Context) -> Bool {
    guard peers.incumbent(context) == nil else { return false }
    return switch state {
    case .backup where isDraining: mayTakeBackDrained(context)
    // A node in hold-down does not take the group back, since the reports that it has just read may predate its
    // release.
    case .backup: (ineligibility(context)?.allowsTakingBack ?? true) && !context.isHeldDown
    case .fault: ineligibility(context).map { mayStay(though: $0, context) } ?? false
    case .initial, .master: false
    }
  }

  /// Returns this node's unaccepted release if it may take the group back because all peers are unhealthy too. The last
  /// healthy peer may have failed while waiting for the successor, or while this node waited for a hook.
  func releaseToReclaim(though probeFailure: Ineligibility, _ context: Context) -> Handovers.UnacceptedRelease? {
    guard let release = handovers.unaccepted, release.term == terms.current, handover == nil,
      peers.incumbent(context) == nil, mayStay(though: probeFailure, context)
    else { return nil }
    return release
  }

  /// Takes back a group whose release no node has accepted, although this node is unhealthy.
  /// Docs/Design/Election.md#all-nodes-unhealthy
  mutating func decideReclaiming(_ release: Handovers.UnacceptedRelease, _ pass: inout Pass) -> RuleResult {
    if promotion.permits.hook == nil {
      guard promotion.permits.pause.refusal == nil, !pass.context.isHeldDown,
        addresses.availability.fadingLink(settings, pass.context) == nil
      else { return .settled }
      // Fresh reports are needed first, since a healthy node may have taken the group after the release.
      let lacksReport: Bool = peers.lacksReport(pass.context) { _, peer, _ in
        !peer.hasSpoken(since: release.at) && awaits(peer, since: release.at, pass.context)
      }
      if lacksReport {
        peers.request.send(&pass)
        return .settled
      }
    }
    return promote(term: terms.next, because: .successorFailed(node: release.successor), &pass)
  }

  // MARK: The successor

  /// Returns the first release to this node that can still be accepted. A release is stale if another node is master in
  /// the same term or a later one.
  private func acceptableRelease(_ context: Context) -> (sender: Int, record: GroupRecord)? {
    for node in peers.indices {
      guard let record = peers.openRelease(of: node, terms, context) else { continue }
      if !peers.hasMaster(besides: node, since: record.term, context) { return (node, record) }
    }
    return nil
  }

  /// Accepts the group if its old master has released it to this node. Docs/Design/Election.md#handover
  mutating func decideAccepting(_ pass: inout Pass) -> RuleResult {
    guard let (sender, release) = acceptableRelease(pass.context) else { return .settled }
    let reason: Reason = reason(ofHandoverBy: sender, release, pass.context)
    let term: UInt64 = terms.accepting(release.term)
    guard promote(term: term, because: reason, masterSince: peers[sender].masterSince, &pass) == .changed else {
      return .settled
    }
    terms.noteAccepted(release.term)
    beginLasting(after: release, &pass)
    return .changed
  }

  /// Answers a master's handover offer with `ready` once this node is prepared, or refuses the offer.
  mutating func answerOffers(_ pass: inout Pass) {
    guard let master = peers.offerer(pass.context), let record = peers[master].record else { return }
    if record.handover == .release, !terms.isOpen(record.term) { return refuseOffers(&pass) }
    if handover?.phase == .ready, handover?.peer == master { return }
    if !isElectable(pass.context) { return refuseOffers(&pass) }
    // A node that may not vote yet delays its answer, or it might wait for a majority while the VIPs are down.
    if let quorum = quorum(pass.context), needsMajority, pass.wait(for: .vote, until: quorum.muteUntil) == .pending {
      return
    }
    // The `before-promote` hook runs before this node reports ready, so that it does not lengthen the outage.
    let reason: Reason = reason(ofHandoverBy: master, record, pass.context)
    guard isMaster || obtain(.hook, for: reason, &pass) == .over,
      delivery.isIdle && peers.allSatisfy({ $0.record?.drain == nil })
        || delivery.prepare(for: master, drainRules(pass.context), &pass) == .over
    else { return }
    let timeout = settings.hooks[.beforeRelease]?.timeout ?? .zero
    handovers.begin(Handover(.ready, with: master, cause: record.cause, timeout: timeout, pass.context), &pass)
  }

  /// Refuses a master's offer or release. A refused release is never accepted later, because the old master takes the
  /// group back as soon as it hears of the refusal.
  mutating func refuseOffers(_ pass: inout Pass) {
    guard let master = peers.offerer(pass.context), handover?.phase != .release else { return }
    if let record = peers[master].record, record.handover == .release { terms.noteRefused(record.term) }
    if handover?.phase == .refuse, handover?.peer == master { return }
    handovers.begin(Handover(.refuse, with: master, cause: .operator, pass.context), &pass)
  }
}
