// What follows from the facts. Each pass looks at all of them; a pass that changes the state is followed by another.

import Base

extension Group {
  /// Draws every conclusion that the facts allow.
  mutating func evaluate(_ context: Context, _ outbox: inout Outbox) {
    learnTerms(context, &outbox)
    hearFindings(context, &outbox)
    // A handful is the longest chain of conclusions there is.
    for _ in 0..<Self.longestChain {
      alarms = Alarms()
      inquiry.takesAnyReport = false
      noteCandidacy(context, &outbox)
      reviewPing(context, &outbox)
      castVote(context, &outbox)
      resolveRequest(context, &outbox)
      if !(resolveHandover(context, &outbox) || conclude(context, &outbox)) {
        settleSlot(context)
        sendPing(context, &outbox)
        settleMasterHook(context, &outbox)
        router == nil ? noteTenure(context, &outbox) : noteRouterTenure(context, &outbox)
        return cancelUnneededHooks(&outbox)
      }
    }
    outbox.journal(.defect("\(settings.name) does not settle: \(publicState), \(reason)"))
    cancelUnneededHooks(&outbox)
  }

  private static let longestChain = 8

  /// Concludes what belongs to the state. Whether anything changed that may lead to more.
  private mutating func conclude(_ context: Context, _ outbox: inout Outbox) -> Bool {
    listenToRouters(context)
    return switch state {
    case .initial(let until, let cleaning): concludeInitial(until, cleaning, context, &outbox)
    case .backup where router != nil: concludeRouterBackup(context, &outbox)
    case .backup: concludeBackup(context, &outbox)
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
      if let refusal = addressPause.refusal, !wait(for: .cleaningRetry, until: refusal.until, context) {
        addressPause.end()
        clean(until: until, &outbox)
      }
      return false
    }
    if awaitsRouters(context) { return false }
    let until = max(until, context.listeningEnds(since: since))
    let others = peers.indices.filter { $0 != context.here && settings.priorities[$0] != nil }
    let allHeard = others.allSatisfy { context.peers[$0].isAlive && peers[$0].record != nil }
    if !allHeard, wait(for: .listening, until: until, context) { return false }
    // A peer that is being admitted, or was and has not spoken of the group, is about to: it is listened to as well,
    // but not for ever, for it may be a recording, or know nothing of the group.
    let isAboutToSpeak = others.contains { context.peers[$0].isAlive && peers[$0].record == nil }
    let patience = until + context.listeningTime * 2
    let contact = isAboutToSpeak ? patience : context.contactUntil.map { min($0, patience) }
    if !allHeard, let contact, wait(for: .contact, until: contact, context) { return false }
    let ineligibility = ineligibility(context)
    if case .probePending? = ineligibility { return false }
    // It becomes a candidate only now, and those who have long been may be about to act.
    candidacy = nil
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
    if resolvePromotionHook(context, &outbox) { return true }
    refuseOffers(context, &outbox)
    if let refusal = addressPause.refusal,
      !wait(for: .addressPause, after: refusal, context) || resolveForeignOwner(context, &outbox)
    {
      addressPause.end()
      foreignOwner = nil
    }
    guard let current = ineligibility(context), current.isFault else {
      switch former {
      // What was not heard while the link was down is no evidence: the node listens like one that starts. So does one that has
      // left the addresses to another host, to hear whether that still has them.
      case .ownAddressLost, .linkDown, .vrrpUnavailable,
        .addressFailure where yields(context):
        let listening = State.initial(until: context.now + context.listeningTime, cleaning: nil)
        become(listening, because: .recovered(from: former), context, &outbox)
        askForOwners(context, &outbox)
      default: become(.backup(Backup()), because: .recovered(from: former), context, &outbox)
      }
      return true
    }
    if takeBackInSickness(current, context, &outbox) { return true }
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
    state = new
    self.reason = reason
    since = context.now
    outbox.isDirty = true
    if former != publicState {
      outbox.journal(
        .transition(group: settings.name, from: former, to: publicState, term: terms.current, reason: reason)
      )
    }
    if publicState != .backup { permits.drop() }
    if publicState == .fault || publicState == .master { earlyClaim = nil }
    if publicState == .initial { foreignOwner = nil }
    // A master notifies when the addresses are here.
    if publicState != .master { notifyHook(of: publicState, &outbox) }
  }

  private mutating func noteCandidacy(_ context: Context, _ outbox: inout Outbox) {
    let rank = ineligibility(context) == nil ? ownRank(context) : nil
    guard rank != candidacy?.rank else { return }
    if rank?.lacking != candidacy?.rank.lacking { outbox.isDirty = true }
    // One that listens has asked when it began to.
    if candidacy == nil, publicState == .backup || publicState == .fault { askForOwners(context, &outbox) }
    // Who refused what this node could have kept has not answered whether it takes what this node must give up.
    if rank == nil { for node in peers.indices { peers[node].refusedUntil = nil } }
    candidacy = rank.map { rank in
      let former = candidacy.flatMap { $0.rank.lacking <= rank.lacking ? $0.since : nil }
      return Candidacy(rank: rank, rankedSince: context.now, since: former ?? context.now)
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
