// When a group runs its hooks.
//
// `master` and `before-promote` may move something outside of the cluster to their host, such as a cloud's address.
// Where one of them has run on a host that did not keep the group, the master runs its `master` hook again, and so has
// the last word. Nodes report when such a hook last ended. For a node that cannot, since it has died, is of an older
// version or speaks only VRRP, the master goes by what it has seen.

import Base
import Heartbeats

extension Group {
  mutating func notifyHook(of state: GroupState, _ outbox: inout Outbox) {
    hooks.notify(of: state, term: terms.current, reason: reason, settings, &outbox)
  }

  /// Notifies the hook that has waited for the end of a drain, since it may stop the service.
  mutating func notifyPostponedHook(_ outbox: inout Outbox) {
    if hooks.notified == .master, !isMaster, !delivery.keepsAddresses { notifyHook(of: publicState, &outbox) }
  }

  /// What a hook is told of a state that has not changed.
  private var standingTransition: Transition {
    Transition(from: publicState, to: publicState, term: terms.current, reason: reason)
  }

  /// Notifies a hook that a reload has outdated, once all addresses are here.
  mutating func notifyOutdatedHook(_ outbox: inout Outbox) {
    guard hooks.isOutdated, state.holding?.repairs.missing.isEmpty ?? true else { return }
    hooks.renotify(standingTransition, of: id, &outbox)
  }

  // MARK: Hooks that are waited for

  /// The hook that a planned release waits for. It ends with the offer, or without one with the holding.
  var releaseHook: AwaitedHook? { handover?.hook ?? state.holding?.releaseHook }

  /// Runs the hook before a planned release. Whether it has ended, or was waited for in vain.
  mutating func prepareRelease(because reason: Reason, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let command = settings.hooks[.beforeRelease] else { return true }
    if let hook = releaseHook {
      return hook.hasEnded || !alarms.wait(for: .releaseHook, until: hook.until, context)
    }
    let hook = AwaitedHook(operation: operations.next(), until: context.now + command.timeout)
    switch election {
    case .native: handovers.current?.await(hook)
    case .vrrp, .anycast: state.updateHolding { $0.releaseHook = hook }
    }
    let transition = Transition(from: .master, to: .backup, term: terms.current, reason: reason)
    hooks.run(.beforeRelease, hook.operation, transition, of: id, &outbox)
    alarms.wait(for: .releaseHook, until: hook.until, context)
    return false
  }

  /// Handles the end of a hook. The result is ignored if it is no longer awaited.
  mutating func hookFinished(operation: UInt64, refusal: String?, _ context: Context, _ outbox: inout Outbox) {
    hooks.finish(operation)
    if releaseHook?.operation == operation {
      handovers.current?.hook?.hasEnded = true
      state.updateHolding { $0.releaseHook?.hasEnded = true }
    }
    promotion.permits.hookFinished(operation, refusal: refusal, in: settings.name, at: context.now, &outbox)
  }

  mutating func cancelUnneededHooks(_ outbox: inout Outbox) {
    guard hooks.isAwaiting else { return }
    let release: UInt64? = releaseHook.flatMap { $0.hasEnded ? nil : $0.operation }
    hooks.cancel(allBut: [promotion.permits.awaitedHook, release], of: id, &outbox)
  }

  /// Ends a planned move. The `master` hook hears that the group stays, where another hook may have prepared for its
  /// going, here or on the successor.
  mutating func abandonMove() {
    if releaseHook != nil || handover?.phase == .offer && settings.hooks[.beforePromote] != nil { repeatMasterHook() }
    handovers.current = nil
    state.forgetPlannedRelease()
  }

  // MARK: The last word

  /// Has a master run its hook again, at this time or later. A master that has not run it yet is about to.
  mutating func repeatMasterHook(from start: Instant = Instant(nanoseconds: 0)) {
    guard settings.hooks[.master] != nil else { return }
    state.updateMastership { mastership in
      let dueAt: Instant = max(mastership.hookRun?.dueAt ?? start, start)
      mastership.hookRun?.dueAt = dueAt
    }
  }

  /// Runs the `master` hook again when that is due, and no other node is master or about to be.
  mutating func settleMasterHook(_ context: Context, _ outbox: inout Outbox) {
    guard isHolding, settings.hooks[.master] != nil else { return }
    // With VRRP, the old master is still one for a moment after each preemption.
    if case .native = election, addresses.isContested || peers.hasMaster(besides: context.here, context) {
      return repeatMasterHook()
    }
    // Two restarts of the service in a row could outlast the grace, so the service must be back from the first.
    guard !probes.reprieves.isActive else { return }
    guard let dueAt = state.mastership?.hookRun?.dueAt, handover?.phase != .offer, releaseHook == nil,
      !alarms.wait(for: .masterHook, until: dueAt, context)
    else { return }
    state.updateMastership { $0.hookRun = MasterHookRun(at: context.now) }
    outbox.effects.append(.notifyHook(group: id, standingTransition))
  }

  /// Records that the program of `master` or `before-promote` has ended here.
  mutating func hookEnded(_ context: Context, _ outbox: inout Outbox) {
    hooks.endedAt = context.now
    // The result of a hook that is still awaited is reported anyway.
    if !isMaster, promotion.permits.hook == nil { outbox.isDirty = true }
  }

  /// Takes when such a program last ended on another node.
  ///
  /// - Parameters:
  ///   - end: By that node's clock.
  ///   - local: The same by this node's.
  mutating func hear(hookEndedAt end: Instant, local: Instant, on node: Int) {
    guard election.hasOneMaster, peers[node].hookEndedAt != end else { return }
    peers[node].hookEndedAt = end
    if let run = state.mastership?.hookRun, local >= run.at { repeatMasterHook() }
  }

  /// Records that a node is gone, or its agent: it will not say what became of a promotion that it had begun.
  mutating func noteLostPromotion(of node: Int, isSilent: Bool) {
    guard isMaster, election.hasOneMaster, settings.hooks[.beforePromote] != nil, let record = peers[node].record else {
      return
    }
    if record.isClaiming { repeatMasterHook() }
    peers[node].mayPromoteUnheard = isSilent
  }
}
