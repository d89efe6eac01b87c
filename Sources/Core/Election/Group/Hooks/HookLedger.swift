// Tracks a group's hooks: state hooks, which are only notified and delay nothing, and `before-` hooks, whose results
// are waited for.

import Base
import Health
import Heartbeats
import Settings

/// A hook that a handover waits for.
package struct AwaitedHook: Hashable, Codable, Sendable {
  /// Matches the hook's result to this run.
  package let operation: UInt64
  /// When the handover stops waiting for the hook.
  let until: Instant
  var hasEnded = false
}

/// The last run of a master's `master` hook.
struct MasterHookRun: Hashable, Codable, Sendable {
  /// When the run of the hook was requested.
  let at: Instant
  /// When the hook must run again; nil while nothing, such as a split brain, could have undone its work.
  var dueAt: Instant?
}

struct HookLedger: Hashable, Codable, Sendable {
  /// The state that hooks were last notified of.
  private(set) var notified: GroupState = .initial
  /// The operation numbers of the running or queued hooks whose results are waited for.
  private var awaited: Set<UInt64> = []
  /// Whether the current state's hook must run again, because a reload has changed the hook or the group's VIPs.
  private(set) var isOutdated = false
  /// When the `master` or `before-promote` hook last ended.
  private(set) var endedAt: Instant?
  /// The runs of the `master` hook in this mastership that have not ended.
  private var openRuns = 0
  /// Whether the `backup` hook has been notified, and no hook of the group has ended since.
  var awaitsBackupHook = false
  /// Since when a state hook has waited for a hiccup to end.
  var waitsSince: Instant?
  /// Whether the `master` hook was due again when a hiccup began.
  var owesRerun = false
  /// The highest term whose master has reported that its hooks changed nothing on other hosts.
  var hooklessTerm: UInt64 = 0
  private var trace: Trace = .possible

  /// The effect on other hosts of the `master` hook in this node's last mastership.
  private enum Trace: Hashable, Codable {
    case none, possible
    /// It has run once, and had no effect if the host was isolated throughout.
    case run(since: Instant)
  }

  // MARK: A killed agent

  /// Returns a hash of the `master` hook and the VIPs, since the next agent may start with an edited file.
  static func digest(_ settings: GroupSettings) -> UInt64 {
    let command: [String] = settings.hooks[.master].map { [$0.user] + $0.arguments } ?? []
    return fnv1a((command + settings.virtualAddresses.map(\.description)).joined(separator: "\0").utf8)
  }

  mutating func noteEnd(at now: Instant) {
    endedAt = now
    openRuns = max(openRuns - 1, 0)
  }

  var hasRunMaster: Bool { notified == .master && !isOutdated && openRuns == 0 }

  /// Records that the previous agent ran the `master` hook before it was killed.
  mutating func resume() { notified = .master }

  // MARK: Effects on other hosts

  mutating func notePromotion(resumes: Bool) { trace = resumes && notified == .master ? .possible : .none }

  /// Whether another master need not undo the work of this node's hooks.
  func hasChangedNothing(mayBeCutOff: Bool, _ settings: GroupSettings, _ context: Context) -> Bool {
    guard settings.hooks[.master] != nil, settings.hooks[.beforePromote] == nil else { return false }
    guard mayBeCutOff, case .run(let start) = trace else { return trace == .none }
    let end: Instant = endedAt.flatMap { $0 >= start ? $0 : nil } ?? context.now
    return context.peers.contains { $0.isolation.map { $0.contains(start) && $0.contains(end) } ?? false }
  }

  /// Forgets a `master` hook that ran in isolation.
  mutating func annul(_ settings: GroupSettings, _ context: Context) {
    guard hasChangedNothing(mayBeCutOff: true, settings, context) else { return }
    trace = .none
    endedAt = nil
  }

  // MARK: Notifying

  /// Runs the hook of the state that the group has entered, once for each change of state.
  mutating func notify(
    of state: GroupState,
    term: UInt64,
    reason: Reason,
    probes: ProbeSummary,
    _ settings: GroupSettings,
    _ pass: inout Pass
  ) {
    waitsSince = nil
    guard state != notified else { return }
    if state == .master { trace = .run(since: pass.now) }
    openRuns = state == .master && settings.hooks[.master] != nil ? 1 : 0
    let transition = Transition(from: notified, to: state, term: term, reason: reason, probes: probes)
    notified = state
    isOutdated = false
    awaitsBackupHook =
      state == .backup && settings.hooks[.backup] != nil && settings.probes.contains(where: \.kind.testsService)
    // With `when-final`, this also tells the agent to skip a `master` hook that has not begun.
    if let hook = Hook(state),
      settings.hooks[hook] != nil || settings.runHooks == .whenFinal && transition.from == .master
    {
      pass.emit(.notifyHook(group: WireID(name: settings.name), transition))
    }
  }

  /// Marks the current state's hook as outdated if a reload changes it or the VIPs. Returns whether that state has a
  /// hook.
  mutating func reconfigure(from old: GroupSettings, to new: GroupSettings) -> Bool {
    guard let hook = Hook(notified), let command = new.hooks[hook] else { return false }
    let isSame: Bool = command.arguments == old.hooks[hook]?.arguments && command.user == old.hooks[hook]?.user
    if !isSame || new.virtualAddresses != old.virtualAddresses { isOutdated = true }
    return true
  }

  /// Runs the last hook again, unless the state has changed meanwhile.
  mutating func renotify(_ transition: Transition, of group: WireID, _ pass: inout Pass) {
    isOutdated = false
    guard notified == transition.to else { return }
    if notified == .master {
      trace = .possible
      openRuns += 1
    }
    pass.emit(.notifyHook(group: group, transition))
  }

  // MARK: Waiting

  var isAwaiting: Bool { !awaited.isEmpty }

  /// Runs a hook whose answer is waited for.
  mutating func run(_ hook: Hook, _ operation: UInt64, _ transition: Transition, of group: WireID, _ pass: inout Pass) {
    awaited.insert(operation)
    pass.emit(.runHook(group: group, operation: operation, hook, transition))
  }

  mutating func finish(_ operation: UInt64) { awaited.remove(operation) }

  /// Forgets the awaited hooks. A group that a reload has copied calls this, since they belong to the original group.
  mutating func disown() { awaited = [] }

  /// Cancels the hooks that are no longer awaited. A fencing hook must not go on once its target is heard again.
  mutating func cancel(allBut needed: [UInt64?], of group: WireID, _ pass: inout Pass) {
    for operation in awaited.sorted() where !needed.contains(operation) {
      pass.emit(.cancelHook(group: group, operation: operation))
      awaited.remove(operation)
    }
  }
}
