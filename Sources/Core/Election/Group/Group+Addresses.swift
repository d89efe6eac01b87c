// Adds, restores and removes a master's VIPs, and handles the kernel's result for each operation.

import Base
import Heartbeats
import Settings

extension Group {
  /// Starts the group. VIPs that the previous agent left behind are removed first.
  mutating func start(_ pass: inout Pass) {
    if ownership.awaitsReturn { pass.emit(.keepSockets(group: settings.name, true)) }
    clean(until: pass.now + pass.context.listeningTime, &pass)
    askForOwners(&pass)
    evaluate(&pass)
  }

  /// Removes the VIPs that the previous agent may have left behind, and stays in `init` meanwhile.
  mutating func clean(until: Instant, _ pass: inout Pass) {
    state = .initial(until: until, cleaning: remove(settings.virtualAddresses, &pass))
  }

  /// Retries the removal of leftover VIPs once the backoff after a failed attempt is over.
  mutating func reviewCleaning(until end: Instant, _ pass: inout Pass) {
    guard let refusal = addresses.pause.refusal, pass.wait(for: .cleaningRetry, until: refusal.until) == .over else {
      return
    }
    addresses.pause.end()
    clean(until: end, &pass)
  }

  /// Handles the result of adding or removing VIPs. The result of an outdated operation does not change the state.
  mutating func addressesChanged(operation: UInt64, failure: String?, _ pass: inout Pass) {
    if let failure { pass.journal(.group(settings.name, .addressesFailed(failure))) }
    if addresses.departing.removeValue(forKey: operation) != nil { pass.tellPeers() }
    delivery.addressesChanged(operation: operation, failure: failure, &pass)
    switch state {
    case .initial(_, operation): cleaned(failure: failure, pass.context)
    case .master(let mastership):
      switch mastership.phase {
      case .acquiring(operation): acquired(failure: failure, &pass)
      case .releasing(operation, let next, _): released(failure: failure, next, operation, &pass)
      case .holding(let holding):
        if let added = holding.repairs.underWay[operation] {
          state.updateHolding { $0.repairs.underWay[operation] = nil }
          repaired(added, failure: failure, &pass)
        }
      case .acquiring, .releasing: break
      }
    case .initial, .backup, .fault: break
    }
    evaluate(&pass)
  }

  private mutating func cleaned(failure: String?, _ context: Context) {
    // After a failure, leftover VIPs may still be there, so the node stays in `init` and retries.
    if let failure {
      addresses.pause.refuse(because: failure, until: context.now + Timing.removalRetry)
    } else {
      // The node may have been unable to send heartbeats until now, so the listening time starts over.
      state = .initial(until: context.now + context.listeningTime, cleaning: nil)
    }
  }

  /// Applies a change to which VIPs this host can serve. A master adds the VIPs that have become available again.
  mutating func updateAvailability(_ pass: inout Pass, _ change: (inout AddressAvailability) -> Void) {
    let former: [VirtualAddress: Ineligibility] = addresses.availability.gaps
    change(&addresses.availability)
    addresses.availability.review(settings)
    let regained: [VirtualAddress] = former.isEmpty ? [] : servable.filter { former[$0] != nil }
    guard !regained.isEmpty else { return }
    switch phase {
    case .acquiring: state.enter(.acquiring(operation: acquire(&pass)))
    case .holding: add(regained, &pass)
    case .releasing, nil: break
    }
  }

  // MARK: Acquiring

  /// Asks the kernel to add the VIPs that this host can serve, and returns the operation number.
  mutating func acquire(_ pass: inout Pass) -> UInt64 {
    let operation = pass.nextOperation()
    addresses.removedSince = nil
    pass.emit(.addAddresses(group: id, operation: operation, servable))
    return operation
  }

  /// Handles the result of adding the VIPs on a new master.
  private mutating func acquired(failure: String?, _ pass: inout Pass) {
    guard let failure else {
      addresses.pause.succeed()
      openGate(&pass)
      state.enter(
        .holding(Mastership.Holding(announcements: Announcements(from: pass.now, settings.delivery.announcement)))
      )
      pass.tellPeers()
      notifyHook(of: .master, &pass)
      return
    }
    // The node releases the whole group instead of serving part of it, since another node can hold all VIPs.
    addresses.pause.refuse(because: failure, at: pass.now)
    release(next: .fault(.addressFailure(failure)), &pass)
  }

  /// Opens the gate for the VIPs. This must happen before they are announced.
  private func openGate(_ pass: inout Pass) {
    pass.emit(.openGate(settings.virtualAddresses, until: pass.context.leaseEnds))
  }

  // MARK: Repairing

  /// Restores and announces VIPs that another program has removed.
  mutating func repair(_ some: [VirtualAddress], _ pass: inout Pass) {
    if isDraining, let lost = some.first(where: Set(drained).contains) {
      endDrain(.aborted("another program has removed \(lost)"), &pass)
    }
    guard case .holding(var holding) = phase else { return }
    var wanted = Set(servable).subtracting(holding.repairs.missing)
    let lost = some.filter { wanted.remove($0) != nil }
    guard !lost.isEmpty else { return }
    var due: [VirtualAddress] = []
    for address in lost {
      pass.journal(.group(settings.name, .addressRepaired(address)))
      let pause = holding.repairs.pause(after: address, at: pass.now)
      if pause > .zero {
        holding.repairs.missing.insert(address)
        holding.repairs.retryAt = min(holding.repairs.retryAt ?? pass.now + pause, pass.now + pause)
      } else {
        due.append(address)
      }
    }
    state.enter(.holding(holding))
    if !due.isEmpty { add(due, &pass) }
    evaluate(&pass)
  }

  /// Adds addresses that are missing while the group is held.
  mutating func add(_ some: [VirtualAddress], _ pass: inout Pass) {
    let operation = pass.nextOperation()
    state.updateHolding {
      $0.repairs.missing.formUnion(some)
      $0.repairs.underWay[operation] = some
    }
    pass.emit(.addAddresses(group: id, operation: operation, some))
  }

  /// Handles the result of restoring missing VIPs. After a failure the master retries and serves the VIPs that it still
  /// has. If it has none left and another node may take over, it releases the group.
  private mutating func repaired(_ some: [VirtualAddress], failure: String?, _ pass: inout Pass) {
    guard let failure else {
      state.updateHolding { $0.repairs.succeed(some) }
      openGate(&pass)
      announceAnew(pass.context)
      notifyOutdatedHook(&pass)
      return
    }
    guard case .holding(let holding) = phase, holding.repairs.missing.isSuperset(of: servable),
      mayHaveSuccessor(pass.context)
    else { return state.updateHolding { $0.repairs.refuse(at: pass.now) } }
    addresses.pause.refuse(because: failure, at: pass.now)
    handovers.current = nil
    release(next: .fault(.addressFailure(failure)), &pass)
  }

  // MARK: Releasing

  /// Starts removing the VIPs; `next` says what follows the removal. In a handover the gate stays open, because the
  /// master goes on serving if the removal fails. In every other case the gate closes at once.
  mutating func release(next: Mastership.AfterRelease, _ pass: inout Pass) {
    delivery.cancelDrain()
    delivery.withdraw(settings.virtualAddresses, settings, &pass)
    // Refusing begins first, because a SYN that arrives between the release and the refusal is lost.
    reviewRefusal(isServing: false, &pass)
    if case .handOver = next {} else { pass.emit(.closeGate(settings.virtualAddresses)) }
    let operation = remove(settings.virtualAddresses, &pass)
    state.enter(.releasing(operation: operation, next: next, retryAt: nil))
  }

  /// Releases the group to a successor that is ready. The VIPs are drained if that is configured and possible, and
  /// otherwise removed.
  mutating func release(to successor: Int, cause: HandoverCause, _ pass: inout Pass) {
    let next: Mastership.AfterRelease = .handOver(to: successor, cause: cause)
    let rules = drainRules(after: cause, pass.context)
    guard let operation = delivery.beginDrain(to: successor, cause: cause, rules, &pass) else {
      return release(next: next, &pass)
    }
    state.enter(.releasing(operation: operation, next: next, retryAt: nil))
  }

  mutating func endDrain(_ end: DrainEnd, _ pass: inout Pass) {
    delivery.endDrain(end, of: id, settings, &pass)
  }

  /// Withdraws the routes of the VIPs, closes their gate and removes them. Returns the number of the removal operation.
  @discardableResult
  mutating func withdraw(_ some: [VirtualAddress], _ pass: inout Pass) -> UInt64 {
    delivery.withdraw(some, settings, &pass)
    pass.emit(.closeGate(some))
    return remove(some, &pass)
  }

  private mutating func remove(_ some: [VirtualAddress], _ pass: inout Pass) -> UInt64 {
    let operation = pass.nextOperation()
    pass.emit(.removeAddresses(group: id, operation: operation, some))
    return operation
  }

  /// Handles the result of removing a master's VIPs.
  private mutating func released(
    failure: String?,
    _ next: Mastership.AfterRelease,
    _ operation: UInt64,
    _ pass: inout Pass
  ) {
    if let failure {
      guard case .handOver(let successor, _) = next else {
        return state.enter(.releasing(operation: operation, next: next, retryAt: pass.now + Timing.removalRetry))
      }
      // The old master goes on serving: VIPs that may already be removed are restored.
      delivery.cancelDrain()
      failOffer(to: successor, because: failure, &pass)
      return state.enter(.acquiring(operation: acquire(&pass)))
    }
    terms.letGo()
    election.stop(settings, &pass)
    switch next {
    case .handOver(let successor, let cause): handedOver(to: successor, cause, &pass)
    case .backup(let reason, let hasYielded):
      become(.backup(Backup(hasYielded: hasYielded)), because: reason, &pass)
    case .fault(let ineligibility):
      become(faulty: ineligibility, &pass)
    }
  }

  private mutating func handedOver(to successor: Int, _ cause: HandoverCause, _ pass: inout Pass) {
    let ineligibility = ineligibility(pass.context)
    let name = pass.context.names[successor]
    warnOfLoss(to: successor, &pass)
    delivery.handedOver(to: name, settings, &pass)
    giveBack(to: successor, &pass)
    handovers.lastMaster = successor
    if cause.isOperatorsChoice { handovers.choice = pass.context.ids[successor] }
    terms.handOver()
    keepTerm(&pass)
    if let quorum = quorum(pass.context), !quorum.isSuspended { voting.pass(to: successor) }
    handovers.begin(Handover(.release, with: successor, cause: cause, pass.context), &pass)
    let fault: Ineligibility? = isDraining || ineligibility?.isFault != true ? nil : ineligibility
    let next: State = fault.map(State.fault) ?? .backup(Backup(successor: name))
    become(next, because: reason(ofHandoverTo: successor, cause, pass.context), &pass)
  }

  // MARK: A kernel that does not answer
  //
  // This happens while another program holds the lock on the kernel's address tables, for example. A node that waits
  // for the kernel serves nobody but still reports being master, so its peers would not take over.

  /// Gives up the group if the kernel takes too long to add or remove the VIPs, so that another node can serve.
  /// Docs/Design/Election.md#takeover
  mutating func decideSilentKernel(grace: Duration = .zero, _ pass: inout Pass) -> RuleResult {
    guard case .master(let mastership) = state else { return .settled }
    let start: Instant = mastership.waitsSince ?? pass.now
    state.updateMastership { $0.waitsSince = start }
    let returnsToGiver: Bool = mayBeTakenBack(pass.context) && !mayHaveSuccessor(pass.context)
    let timeout: Duration = pass.context.kernelTimeout + (returnsToGiver ? Timing.takeBackGrace : grace)
    // A stall of this agent delays the kernel's replies too, so it restarts the wait, but only in the first seconds.
    let wakeUp: Instant = max(start, pass.context.catchUpUntil ?? start)
    let end: Instant = max(wakeUp, min(wakeUp, start + Timing.stallGrace) + timeout)
    guard pass.wait(for: .kernel, until: end) == .over,
      !mayAnswerBehindTheKernel(pass.context), returnsToGiver || mayHaveSuccessor(pass.context)
    else { return .settled }
    abandonAddresses(because: "the kernel has not changed the addresses within \(timeout.readable)", &pass)
    return .changed
  }

  /// Stops being master without waiting for the kernel. If the kernel adds the VIPs late, it removes them again at
  /// once, since the removal is queued right behind the addition.
  private mutating func abandonAddresses(because cause: String, _ pass: inout Pass) {
    pass.journal(.group(settings.name, .addressesFailed(cause)))
    addresses.pause.refuse(because: cause, at: pass.now)
    handovers.current = nil
    delivery.cancelDrain()
    terms.letGo()
    let removal: UInt64 = withdraw(settings.virtualAddresses, &pass)
    election.stop(settings, &pass)
    let listening: State = .initial(until: pass.now + pass.context.listeningTime, cleaning: removal)
    become(listening, because: .ineligible(.addressFailure(cause)), &pass)
  }

  /// Whether this host may keep answering for the VIPs until the kernel removes them. That is so if it has no gate and
  /// has already held the VIPs.
  private func mayAnswerBehindTheKernel(_ context: Context) -> Bool { !context.isGated && hooks.notified == .master }

  /// Whether another host may take over if this one lets go. VRRP's backups are silent, so there may always be one.
  private func mayHaveSuccessor(_ context: Context) -> Bool {
    if case .vrrp = election { return true }
    return isServedElsewhere || isReplaced(context) || peers.bestSuccessor(context) != nil
  }

  /// Whether this node has yet to complete a handover from a node that is in maintenance or `handover-only`, and that
  /// takes the group back if it fails.
  private func mayBeTakenBack(_ context: Context) -> Bool {
    guard case .acquiring? = state.mastership?.phase, case .handedOverBy(let name, _, _) = reason,
      let giver = context.names.firstIndex(of: name), context.peers[giver].isTwoWay,
      let record = peers.report(of: giver, context), record.state == .backup
    else { return false }
    return Ineligibility.allowingTakingBack.contains { Reason.ineligible($0).code == record.reason }
  }

  /// Whether a majority has given the group to another node for good. While this one still reports being master, it
  /// gets no votes for any group, so its claim to another would block that one.
  private func isReplaced(_ context: Context) -> Bool {
    needsMajority && peers.servingMasters(context).contains { !peers.standsInForThisNode($0, context) }
  }
}
