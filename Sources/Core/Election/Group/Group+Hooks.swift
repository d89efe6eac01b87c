// Decides when a group runs its hooks.
//
// The `master` and `before-promote` hooks may move an external resource to their host, such as a cloud address. If
// either has run on a host that did not keep the group, the master reruns its `master` hook to move the resource back.
// Nodes therefore report when such a hook last ended. If a node cannot, because it has died or speaks only VRRP,
// the master relies on its own observations.

import Base
import Heartbeats

extension Group {
  /// The length of a hook's grace if it has been extended on this node, and otherwise zero.
  package func extendedGrace(at now: Instant) -> Duration { probes.reprieves.extended.time(at: now) }

  mutating func notifyHook(of state: GroupState, _ pass: inout Pass) {
    guard state == hooks.notified || waitForFinalMove(&pass) == .over else { return }
    self.state.updateMastership { $0.hookRun = $0.hookRun ?? MasterHookRun(at: pass.now) }
    hooks.notify(of: state, term: terms.current, reason: reason, probes: probes.health.summary, settings, &pass)
  }

  /// Runs a postponed state hook. A hook waits until a move is final, or until a drain has ended, because it may stop
  /// the service.
  mutating func notifyPostponedHook(_ pass: inout Pass) {
    guard isHolding || !isMaster && !delivery.keepsAddresses else { return }
    if hooks.notified != publicState, state.mastership?.hookRun == nil { notifyHook(of: publicState, &pass) }
    if settings.runHooks == .whenFinal { notifyOutdatedHook(&pass) }
  }

  /// Returns `.pending` while the present state may be part of a hiccup. Docs/Design/Election.md#ride-through
  private mutating func waitForFinalMove(_ pass: inout Pass) -> Wait {
    guard settings.runHooks == .whenFinal else { return .over }
    if isMaster { return ownership.isProvisional ? .pending : .over }
    // `init` has no hook, so the last hook that ran is still in effect.
    if publicState == .initial { return .pending }
    if peers.masters(pass.context).contains(where: { ownership.isInvited(by: $0, peers, pass.context) }) {
      return .pending
    }
    let mayReturn: Bool =
      hooks.notified == .master ? ownership.isOwner && ownership.isInterrupted : publicState == .fault
    guard mayReturn, hooks.notified != .initial, obstacleToResuming(pass.context)?.endsWithHiccup ?? true else {
      return .over
    }
    if peers.offerer(pass.context) != nil { return .pending }
    let start: Instant = hooks.waitsSince ?? pass.now
    hooks.waitsSince = start
    return pass.wait(for: .rideThrough, until: start + settings.rideThrough)
  }

  /// Returns the run of the `master` hook that is still in effect after a drain or a hiccup. The hook must run again if
  /// another node may have run its own since.
  func hookRunAtPromotion(_ context: Context) -> MasterHookRun? {
    guard hooks.notified == .master else { return nil }
    // A release has raised the term for the mastership that is about to begin.
    let lastTerm: UInt64 = peers.offerer(context) == nil ? terms.current : terms.ofMasters
    let isUndisturbed: Bool =
      ownership.isInterrupted && !hooks.owesRerun && lastTerm <= max(ownership.record.masterTerm, hooks.hooklessTerm)
    return MasterHookRun(at: context.now, dueAt: isUndisturbed ? nil : context.now)
  }

  /// A transition from the current state to itself, for running a hook again.
  private var standingTransition: Transition {
    Transition(from: publicState, to: publicState, term: terms.current, reason: reason, probes: probes.health.summary)
  }

  /// Reruns the state hook if a reload has made its last run outdated, once no VIP is missing.
  mutating func notifyOutdatedHook(_ pass: inout Pass) {
    guard hooks.isOutdated, state.holding?.repairs.missing.isEmpty ?? true,
      hooks.notified == publicState || settings.runHooks == .atOnce
    else { return }
    hooks.renotify(standingTransition, of: id, &pass)
  }

  // MARK: Hooks that are waited for

  /// The `before-release` hook that a planned release waits for. It is stored with the offer, or with the `Holding`
  /// state in VRRP and anycast groups, which have no offers.
  var releaseHook: AwaitedHook? { handover?.hook ?? state.holding?.releaseHook }

  /// Runs the `before-release` hook. Returns `.over` once the hook has ended or timed out, or if there is none.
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

  /// Cancels a planned move. If `before-release` here or `before-promote` on the successor may have prepared the move,
  /// the `master` hook runs again to undo that.
  mutating func abandonMove() {
    if releaseHook != nil || handover?.phase == .offer && settings.hooks[.beforePromote] != nil { repeatMasterHook() }
    handovers.current = nil
    state.forgetPlannedRelease()
  }

  // MARK: Repeating the master hook

  /// Schedules the `master` hook to run again, no earlier than `start`. Does nothing if its first run is still to come.
  mutating func repeatMasterHook(from start: Instant = Instant(nanoseconds: 0)) {
    guard settings.hooks[.master] != nil else { return }
    state.updateMastership { mastership in
      let dueAt: Instant = max(mastership.hookRun?.dueAt ?? start, start)
      mastership.hookRun?.dueAt = dueAt
    }
  }

  /// Whether all other nodes report when they run their `master` hook. If so, a higher term alone causes no rerun.
  func hearsAllHooks(_ context: Context) -> Bool {
    settings.runHooks == .whenFinal
      && peers.members(of: settings, context).allSatisfy { context.peers[$0].isAlive && !peers[$0].hasRestarted }
  }

  /// Runs the `master` hook again when that is due, and no other node is master or about to be.
  mutating func reviewMasterHook(_ pass: inout Pass) {
    guard isHolding, settings.hooks[.master] != nil, waitForFinalMove(&pass) == .over else { return }
    // The rerun waits while there is another master. VRRP is exempt, since masters overlap briefly in each preemption.
    if case .native = election, addresses.isContested || peers.hasMaster(besides: pass.here, pass.context) {
      let isHarmless: Bool = peers.masters(pass.context).allSatisfy { peers[$0].record?.hooklessTerm != nil }
      if addresses.isContested || !isHarmless { repeatMasterHook() }
      return
    }
    // The hook may restart the service, and two restarts in a row could outlast the probes' grace period. So the rerun
    // waits until the service has recovered.
    guard !probes.reprieves.isActive else { return }
    guard let dueAt = state.mastership?.hookRun?.dueAt, handover?.phase != .offer, releaseHook == nil,
      pass.wait(for: .masterHook, until: dueAt) == .over
    else { return }
    state.updateMastership { $0.hookRun = MasterHookRun(at: pass.now) }
    hooks.renotify(standingTransition, of: id, &pass)
  }

  /// Records that the program of `master` or `before-promote` has ended here.
  mutating func hookEnded(_ pass: inout Pass) {
    hooks.noteEnd(at: pass.now)
    // The peers must hear that the hook has ended, unless its result is still awaited and will be reported anyway.
    if !isMaster, promotion.permits.hook == nil { pass.tellPeers() }
  }

  /// Records when a `master` or `before-promote` hook last ended on a peer. If that was after this master's own
  /// `master` hook began, the hook runs again.
  ///
  /// - Parameters:
  ///   - end: The time by the peer's clock.
  ///   - local: The same time by this node's clock.
  mutating func hear(hookEndedAt end: Instant, local: Instant, on node: Int) {
    guard election.hasOneMaster, peers[node].hookEndedAt != end else { return }
    peers[node].hookEndedAt = end
    if let run = state.mastership?.hookRun, local >= run.at { repeatMasterHook() }
  }

  /// Handles the death or restart of a peer that may have been running `before-promote`. That peer will never report
  /// the hook's end, so the master reruns its own `master` hook.
  mutating func noteLostPromotion(of node: Int, isSilent: Bool) {
    guard isMaster, election.hasOneMaster, settings.hooks[.beforePromote] != nil, let record = peers[node].record else {
      return
    }
    if record.isClaiming { repeatMasterHook() }
    peers[node].mayPromoteUnheard = isSilent
  }
}
