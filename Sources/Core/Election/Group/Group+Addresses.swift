// The addresses of a master: they are added, repaired while they are held, and removed; the kernel answers each time.

import Base
import Heartbeats
import Settings

extension Group {
  /// Begins: whatever an earlier incarnation left behind is removed first.
  mutating func start(_ context: Context, _ outbox: inout Outbox) {
    if delivery.rideThrough.awaitsReturn { outbox.effects.append(.keepSockets(group: settings.name, true)) }
    clean(until: context.now + context.listeningTime, &outbox)
    askForOwners(context, &outbox)
    evaluate(context, &outbox)
  }

  /// Has whatever an earlier incarnation left behind removed, and listens meanwhile.
  mutating func clean(until: Instant, _ outbox: inout Outbox) {
    state = .initial(until: until, cleaning: remove(settings.virtualAddresses, &outbox))
  }

  /// Takes the kernel's answer to an operation; answers to operations that no longer matter are only noted.
  mutating func addressesChanged(
    operation: UInt64,
    failure: String?,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    if let failure { outbox.journal(.addressesFailed(group: settings.name, failure)) }
    if addresses.departing.removeValue(forKey: operation) != nil { outbox.isDirty = true }
    delivery.addressesChanged(operation: operation, failure: failure, context, &outbox)
    switch state {
    case .initial(_, operation): cleaned(failure: failure, context)
    case .master(let mastership):
      switch mastership.phase {
      case .acquiring(operation): acquired(failure: failure, context, &outbox)
      case .releasing(operation, let next, _): released(failure: failure, next, operation, context, &outbox)
      case .holding(let holding):
        if let added = holding.repairs.underWay[operation] {
          state.updateHolding { $0.repairs.underWay[operation] = nil }
          repaired(added, failure: failure, context, &outbox)
        }
      case .acquiring, .releasing: break
      }
    case .initial, .backup, .fault: break
    }
    evaluate(context, &outbox)
  }

  private mutating func cleaned(failure: String?, _ context: Context) {
    // Without certainty that nothing is left, the node listens on and asks again.
    if let failure {
      addresses.pause.refuse(because: failure, until: context.now + Timing.removalRetry)
    } else {
      // The node may have been mute until now: the time to listen begins.
      addresses.pause.succeed()
      state = .initial(until: context.now + context.listeningTime, cleaning: nil)
    }
  }

  /// Changes what this host can serve. Where the group is held, the addresses that it can serve again are added.
  mutating func updateAvailability(_ outbox: inout Outbox, _ change: (inout AddressAvailability) -> Void) {
    let former: [VirtualAddress: Ineligibility] = addresses.availability.gaps
    change(&addresses.availability)
    addresses.availability.review(settings)
    let regained: [VirtualAddress] = former.isEmpty ? [] : servable.filter { former[$0] != nil }
    guard !regained.isEmpty else { return }
    switch phase {
    case .acquiring: state.enter(.acquiring(operation: acquire(&outbox)))
    case .holding: add(regained, &outbox)
    case .releasing, nil: break
    }
  }

  // MARK: Acquiring

  /// Has the kernel add what can be served here; the number of the operation.
  mutating func acquire(_ outbox: inout Outbox) -> UInt64 {
    let operation = operations.next()
    outbox.effects.append(.addAddresses(group: id, operation: operation, servable))
    return operation
  }

  /// The kernel has answered the request to add the addresses.
  private mutating func acquired(failure: String?, _ context: Context, _ outbox: inout Outbox) {
    guard let failure else {
      addresses.pause.succeed()
      openGate(context, &outbox)
      state.enter(
        .holding(Mastership.Holding(announcements: Announcements(from: context.now, settings.delivery.announcement)))
      )
      outbox.isDirty = true
      state.updateMastership { $0.hookRun = $0.hookRun ?? MasterHookRun(at: context.now) }
      notifyHook(of: .master, &outbox)
      return
    }
    // Half of the addresses is worse than none: another node can hold them all.
    addresses.pause.refuse(because: failure, at: context.now)
    release(next: .fault(.addressFailure(failure)), &outbox)
  }

  /// Lets the addresses be answered for, before anybody is told that they are here.
  private func openGate(_ context: Context, _ outbox: inout Outbox) {
    outbox.effects.append(.openGate(settings.virtualAddresses, until: context.leaseEnds))
  }

  // MARK: Repairing

  /// Addresses vanished without our doing: they are put back, and the neighbours are told.
  mutating func repair(_ some: [VirtualAddress], _ context: Context, _ outbox: inout Outbox) {
    if isDraining, let lost = some.first(where: Set(drained).contains) {
      endDrain(.aborted("another program has removed \(lost)"), at: context.now, &outbox)
    }
    guard case .holding(var holding) = phase else { return }
    var wanted = Set(servable).subtracting(holding.repairs.missing)
    let lost = some.filter { wanted.remove($0) != nil }
    guard !lost.isEmpty else { return }
    var due: [VirtualAddress] = []
    for address in lost {
      outbox.journal(.addressRepaired(group: settings.name, address))
      let pause = holding.repairs.pause(after: address, at: context.now)
      if pause > .zero {
        holding.repairs.missing.insert(address)
        holding.repairs.retryAt = min(holding.repairs.retryAt ?? context.now + pause, context.now + pause)
      } else {
        due.append(address)
      }
    }
    state.enter(.holding(holding))
    if !due.isEmpty { add(due, &outbox) }
    evaluate(context, &outbox)
  }

  /// Adds addresses that are missing while the group is held.
  mutating func add(_ some: [VirtualAddress], _ outbox: inout Outbox) {
    let operation = operations.next()
    state.updateHolding {
      $0.repairs.missing.formUnion(some)
      $0.repairs.underWay[operation] = some
    }
    outbox.effects.append(.addAddresses(group: id, operation: operation, some))
  }

  /// The kernel has answered the request to add what was missing. After a refusal it is asked again, and what is here
  /// is served; when nothing is, another node gets the group.
  private mutating func repaired(
    _ some: [VirtualAddress],
    failure: String?,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    guard let failure else {
      state.updateHolding { $0.repairs.succeed(some) }
      openGate(context, &outbox)
      announceAnew(context)
      notifyOutdatedHook(&outbox)
      return
    }
    guard case .holding(let holding) = phase, holding.repairs.missing.isSuperset(of: servable),
      mayHaveSuccessor(context)
    else { return state.updateHolding { $0.repairs.refuse(at: context.now) } }
    addresses.pause.refuse(because: failure, at: context.now)
    handovers.current = nil
    release(next: .fault(.addressFailure(failure)), &outbox)
  }

  // MARK: Releasing

  /// Has the addresses removed; what follows then is kept with the operation. A master that hands over serves until
  /// they are gone, for should that fail, it goes on serving; any other has no right to answer, whatever the kernel
  /// says.
  mutating func release(next: Mastership.AfterRelease, _ outbox: inout Outbox) {
    delivery.cancelDrain()
    delivery.withdraw(settings.virtualAddresses, settings, &outbox)
    if case .handOver = next {} else { outbox.effects.append(.closeGate(settings.virtualAddresses)) }
    let operation = remove(settings.virtualAddresses, &outbox)
    state.enter(.releasing(operation: operation, next: next, retryAt: nil))
  }

  /// Lets go for a successor that is ready: by a drain if that is wanted and can be done, else by removing the addresses.
  mutating func release(to successor: Int, cause: HandoverCause, _ context: Context, _ outbox: inout Outbox) {
    let next: Mastership.AfterRelease = .handOver(to: successor, cause: cause)
    let rules = drainRulesIfConfigured(context)
    guard let operation = delivery.beginDrain(to: successor, cause: cause, rules, &operations, &outbox) else {
      return release(next: next, &outbox)
    }
    state.enter(.releasing(operation: operation, next: next, retryAt: nil))
  }

  mutating func endDrain(_ end: DrainEnd, at now: Instant, _ outbox: inout Outbox) {
    delivery.endDrain(end, of: id, settings, at: now, &operations, &outbox)
  }

  /// Closes the gate for addresses and has them removed; the number of the operation.
  @discardableResult
  mutating func withdraw(_ some: [VirtualAddress], _ outbox: inout Outbox) -> UInt64 {
    delivery.withdraw(some, settings, &outbox)
    outbox.effects.append(.closeGate(some))
    return remove(some, &outbox)
  }

  private mutating func remove(_ some: [VirtualAddress], _ outbox: inout Outbox) -> UInt64 {
    let operation = operations.next()
    outbox.effects.append(.removeAddresses(group: id, operation: operation, some))
    return operation
  }

  /// The kernel has answered the request to remove the addresses.
  private mutating func released(
    failure: String?,
    _ next: Mastership.AfterRelease,
    _ operation: UInt64,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    if let failure {
      guard case .handOver(let successor, _) = next else {
        return state.enter(.releasing(operation: operation, next: next, retryAt: context.now + Timing.removalRetry))
      }
      // The old master goes on serving: VIPs that may already be removed are restored.
      delivery.cancelDrain()
      failOffer(to: successor, because: failure, context, &outbox)
      return state.enter(.acquiring(operation: acquire(&outbox)))
    }
    terms.letGo()
    election.stop(settings, at: context.now, &outbox)
    switch next {
    case .handOver(let successor, let cause): handedOver(to: successor, cause, context, &outbox)
    case .backup(let reason, let hasYielded):
      become(.backup(Backup(hasYielded: hasYielded)), because: reason, context, &outbox)
    case .fault(let ineligibility):
      become(.fault(ineligibility), because: .ineligible(ineligibility), context, &outbox)
    }
  }

  private mutating func handedOver(
    to successor: Int,
    _ cause: HandoverCause,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    let ineligibility = ineligibility(context)
    let name = context.names[successor]
    warnOfLoss(to: successor, context, &outbox)
    delivery.handedOver(to: name, settings, &outbox)
    let wasHeld: Bool = delivery.rideThrough.handedOver(to: successor, settings, peers, context, &outbox)
    handovers.isPreemptionHeld =
      wasHeld || cause == .operator && ineligibility == nil && !context.peers[successor].knowsIncumbency
    handovers.lastMaster = successor
    terms.handOver()
    keepTerm(&outbox)
    if let quorum = quorum(context), !quorum.isSuspended { voting.pass(to: successor) }
    handovers.begin(Handover(.release, with: successor, cause: cause, context), context, &alarms, &outbox)
    let fault: Ineligibility? = isDraining || ineligibility?.isFault != true ? nil : ineligibility
    let next: State = fault.map(State.fault) ?? .backup(Backup(successor: name))
    become(next, because: reason(ofHandoverTo: successor, cause, context), context, &outbox)
  }

  // MARK: A kernel that does not answer
  //
  // As while another program holds the lock of its address tables. A node that waits for it serves nobody, and reports
  // to be master all the same: the peers must not wait with it.

  /// Lets another node serve when the kernel has kept this one waiting for too long. A late addition is undone at once,
  /// since the removal is queued right behind it. Whether this node has let go.
  mutating func considerSilentKernel(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard case .master(let mastership) = state else { return false }
    // Kernel replies that arrived while this agent was stalled are still unread.
    let isCatchingUp = context.catchUpUntil.map { context.now < $0 } ?? false
    let since = isCatchingUp ? context.now : mastership.waitsSince ?? context.now
    state.updateMastership { $0.waitsSince = since }
    guard !alarms.wait(for: .kernel, until: since + context.kernelTimeout, context),
      !mayAnswerBehindTheKernel(context),
      mayHaveSuccessor(context)
    else { return false }
    let cause = "the kernel has not changed the addresses within \(context.kernelTimeout.readable)"
    outbox.journal(.addressesFailed(group: settings.name, cause))
    addresses.pause.refuse(because: cause, at: context.now)
    handovers.current = nil
    terms.letGo()
    let removal: UInt64 = withdraw(settings.virtualAddresses, &outbox)
    election.stop(settings, at: context.now, &outbox)
    let listening = State.initial(until: context.now + context.listeningTime, cleaning: removal)
    become(listening, because: .ineligible(.addressFailure(cause)), context, &outbox)
    return true
  }

  /// Whether this host may answer as long as the kernel has not removed the addresses: without a gate, once they were
  /// here.
  private func mayAnswerBehindTheKernel(_ context: Context) -> Bool { !context.isGated && hooks.notified == .master }

  /// Whether another host may take over if this one lets go. VRRP's backups are silent, so there may always be one.
  private func mayHaveSuccessor(_ context: Context) -> Bool {
    if case .vrrp = election { true } else { isServedElsewhere || peers.bestSuccessor(context) != nil }
  }
}
