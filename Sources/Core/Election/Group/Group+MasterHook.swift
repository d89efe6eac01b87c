// The hooks `master` and `before-promote` may move something outside of the cluster to their host, such as a cloud's address. Where
// one of them has run on a host that did not keep the group, the master runs its `master` hook again, and so has the last word.
//
// Nodes say when such a hook last ended. Of one that cannot say so, since it has died, is of an older version or speaks only VRRP, the
// master goes by what it has seen.

import Base

/// The last run of a master's `master` hook.
struct MasterHookRun: Hashable, Codable, Sendable {
  /// When it was asked for.
  let at: Instant
  /// From when on it is to run again; nil while nothing has happened that could have undone it.
  var dueAt: Instant?
}

extension Group {
  /// Has a master run its hook again, at this time or later. One that has not run it yet is about to.
  mutating func repeatMasterHook(from start: Instant = Instant(nanoseconds: 0)) {
    guard settings.hooks[.master] != nil else { return }
    updateMastership { mastership in
      let dueAt: Instant = max(mastership.hookRun?.dueAt ?? start, start)
      mastership.hookRun?.dueAt = dueAt
    }
  }

  /// Runs the `master` hook again when that is due, and no other node is master or about to be.
  mutating func settleMasterHook(_ context: Context, _ outbox: inout Outbox) {
    guard isHolding, settings.hooks[.master] != nil else { return }
    // With VRRP, the old master is still one for a moment after each preemption.
    if router == nil, isContested || !rivals(context).isEmpty { return repeatMasterHook() }
    guard case .master(let mastership) = state, let dueAt = mastership.hookRun?.dueAt, handover?.phase != .offer,
      releaseHook == nil, !wait(for: .masterHook, until: dueAt, context)
    else { return }
    updateMastership { $0.hookRun = MasterHookRun(at: context.now) }
    let transition = Transition(from: .master, to: .master, term: terms.current, reason: reason)
    outbox.effects.append(.notifyHook(group: id, transition))
  }

  /// Takes that the program of `master` or `before-promote` has ended here.
  mutating func hookEnded(_ context: Context, _ outbox: inout Outbox) {
    hooks.endedAt = context.now
    // What comes of a question that still stands is reported anyway.
    if !isMaster, permits.hook == nil { outbox.isDirty = true }
  }

  /// Takes when such a program last ended on another node.
  ///
  /// - Parameters:
  ///   - end: By that node's clock.
  ///   - local: The same by this node's.
  mutating func hear(hookEndedAt end: Instant, local: Instant, on node: Int) {
    guard peers[node].hookEndedAt != end else { return }
    peers[node].hookEndedAt = end
    if case .master(let mastership) = state, let run = mastership.hookRun, local >= run.at { repeatMasterHook() }
  }

  /// Takes that a node is gone, or its agent: it will not say what became of a promotion that it had begun.
  mutating func noteLostPromotion(of node: Int, isSilent: Bool) {
    guard isMaster, settings.hooks[.beforePromote] != nil, let record = peers[node].record else { return }
    if record.isClaiming { repeatMasterHook() }
    peers[node].mayPromoteUnheard = isSilent
  }
}
