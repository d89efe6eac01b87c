// Which hooks a group has notified, and which it waits for. No change ever waits for a hook that is only notified.

import Base
import Heartbeats
import Settings

/// A hook that a handover waits for.
package struct AwaitedHook: Hashable, Codable, Sendable {
  /// Matches the hook's result to this run.
  package let operation: UInt64
  /// When it is not waited for any longer.
  let until: Instant
  var hasEnded = false
}

/// The last run of a master's `master` hook.
struct MasterHookRun: Hashable, Codable, Sendable {
  /// When it was asked for.
  let at: Instant
  /// From when on it is to run again; nil while nothing has happened that could have undone it.
  var dueAt: Instant?
}

struct HookLedger: Hashable, Codable, Sendable {
  /// The state that hooks were last notified of.
  private(set) var notified: GroupState = .initial
  /// The operations of hooks that run, or wait for their turn, since their answers are waited for.
  private var awaited: Set<UInt64> = []
  /// Whether the hook of the present state is new, or the addresses that it was notified of have changed.
  private(set) var isOutdated: Bool = false
  /// When the program of `master` or `before-promote` last ended.
  var endedAt: Instant?
  /// Whether the `backup` hook has been notified, and no hook of the group has ended since.
  var awaitsBackupHook: Bool = false

  // MARK: Notifying

  /// Notifies the hook of a state that the group has come to, once.
  mutating func notify(
    of state: GroupState,
    term: UInt64,
    reason: Reason,
    _ settings: GroupSettings,
    _ pass: inout Pass
  ) {
    guard state != notified else { return }
    let transition = Transition(from: notified, to: state, term: term, reason: reason)
    (notified, isOutdated) = (state, false)
    awaitsBackupHook =
      state == .backup && settings.hooks[.backup] != nil && settings.probes.contains(where: \.kind.testsService)
    if let hook = Hook(state), settings.hooks[hook] != nil {
      pass.emit(.notifyHook(group: WireID(name: settings.name), transition))
    }
  }

  /// Notes what a reload changes for the hook of the present state. Whether there is such a hook.
  mutating func reconfigure(from old: GroupSettings, to new: GroupSettings) -> Bool {
    guard let hook = Hook(notified), let command = new.hooks[hook] else { return false }
    let isSame: Bool = command.arguments == old.hooks[hook]?.arguments && command.user == old.hooks[hook]?.user
    if !isSame || new.virtualAddresses != old.virtualAddresses { isOutdated = true }
    return true
  }

  /// Notifies an outdated hook again, unless the state has changed meanwhile.
  mutating func renotify(_ transition: Transition, of group: WireID, _ pass: inout Pass) {
    isOutdated = false
    if notified == transition.to { pass.emit(.notifyHook(group: group, transition)) }
  }

  // MARK: Waiting

  var isAwaiting: Bool { !awaited.isEmpty }

  /// Runs a hook whose answer is waited for.
  mutating func run(_ hook: Hook, _ operation: UInt64, _ transition: Transition, of group: WireID, _ pass: inout Pass) {
    awaited.insert(operation)
    pass.emit(.runHook(group: group, operation: operation, hook, transition))
  }

  mutating func finish(_ operation: UInt64) { awaited.remove(operation) }

  /// Forgets the hooks that run for the group of which this one is a copy.
  mutating func disown() { awaited = [] }

  /// Cancels the hooks that are no longer awaited. A fencing hook must not go on once its target is heard again.
  mutating func cancel(allBut needed: [UInt64?], of group: WireID, _ pass: inout Pass) {
    for operation in awaited.sorted() where !needed.contains(operation) {
      pass.emit(.cancelHook(group: group, operation: operation))
      awaited.remove(operation)
    }
  }
}
