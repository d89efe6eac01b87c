// When a group runs its hooks.
//
// `master` and `before-promote` may move something outside of the cluster to their host, such as a cloud's address.
// Where one of them has run on a host that did not keep the group, the master runs its `master` hook again, and so has
// the last word. Nodes report when such a hook last ended. For a node that cannot, since it has died, is of an older
// version or speaks only VRRP, the master goes by what it has seen.

import Base
import Heartbeats

extension Group {
  mutating func notifyHook(of state: GroupState, _ pass: inout Pass) {
    hooks.notify(of: state, term: terms.current, reason: reason, settings, &pass)
  }

  /// Notifies the hook that has waited for the end of a drain, since it may stop the service.
  mutating func notifyPostponedHook(_ pass: inout Pass) {
    if hooks.notified == .master, !isMaster, !delivery.keepsAddresses { notifyHook(of: publicState, &pass) }
  }

  /// What a hook is told of a state that has not changed.
  private var standingTransition: Transition {
    Transition(from: publicState, to: publicState, term: terms.current, reason: reason)
  }

  /// Notifies a hook that a reload has outdated, once all addresses are here.
  mutating func notifyOutdatedHook(_ pass: inout Pass) {
    guard hooks.isOutdated, state.holding?.repairs.missing.isEmpty ?? true else { return }
    hooks.renotify(standingTransition, of: id, &pass)
  }

  // MARK: Hooks that are waited for

  /// The hook that a planned release waits for. It ends with the offer, or without one with the holding.
  var releaseHook: AwaitedHook? { handover?.hook ?? state.holding?.releaseHook }

  /// Runs the hook before a planned release. The wait is over when the hook has ended or timed out.
  mutating func prepareRelease(because reason: Reason, _ pass: inout Pass) -> Wait {
    guard let command = settings.hooks[.beforeRelease] else { return .over }
    if let hook = releaseHook { return hook.hasEnded ? .over : pass.wait(for: .releaseHook, until: hook.until) }
    let hook = AwaitedHook(operation: pass.nextOperation(), until: pass.now + command.timeout)
    switch election {
    case .native: handovers.current?.await(hook)
    case .vrrp, .anycast: state.updateHolding { $0.releaseHook = hook }
    }
    let transition = Transition(from: .master, to: .backup, term: terms.current, reason: reason)
    hooks.run(.beforeRelease, hook.operation, transition, of: id, &pass)
    pass.wait(for: .releaseHook, until: hook.until)
    return .pending
  }

  /// Handles the end of a hook. The result is ignored if it is no longer awaited.
  mutating func hookFinished(operation: UInt64, refusal: String?, _ pass: inout Pass) {
    hooks.finish(operation)
    if releaseHook?.operation == operation {
      handovers.current?.hook?.hasEnded = true
      state.updateHolding { $0.releaseHook?.hasEnded = true }
    }
    promotion.permits.hookFinished(operation, refusal: refusal, in: settings.name, &pass)
  }

  mutating func cancelUnneededHooks(_ pass: inout Pass) {
    guard hooks.isAwaiting else { return }
    let release: UInt64? = releaseHook.flatMap { $0.hasEnded ? nil : $0.operation }
    hooks.cancel(allBut: [promotion.permits.awaitedHook, release], of: id, &pass)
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
  mutating func reviewMasterHook(_ pass: inout Pass) {
    guard isHolding, settings.hooks[.master] != nil else { return }
    // With VRRP, the old master is still one for a moment after each preemption.
    if case .native = election, addresses.isContested || peers.hasMaster(besides: pass.here, pass.context) {
      return repeatMasterHook()
    }
    // Two restarts of the service in a row could outlast the grace, so the service must be back from the first.
    guard !probes.reprieves.isActive else { return }
    guard let dueAt = state.mastership?.hookRun?.dueAt, handover?.phase != .offer, releaseHook == nil,
      pass.wait(for: .masterHook, until: dueAt) == .over
    else { return }
    state.updateMastership { $0.hookRun = MasterHookRun(at: pass.now) }
    pass.emit(.notifyHook(group: id, standingTransition))
  }

  /// Records that the program of `master` or `before-promote` has ended here.
  mutating func hookEnded(_ pass: inout Pass) {
    hooks.endedAt = pass.now
    // The result of a hook that is still awaited is reported anyway.
    if !isMaster, promotion.permits.hook == nil { pass.tellPeers() }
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
