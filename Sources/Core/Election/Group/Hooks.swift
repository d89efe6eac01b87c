// Hooks: programs of the operator's that are notified of a group's changes, or run before one is made. The state machine
// says when. No change ever waits for one that is only notified.

import Base

/// The moments at which a program can be run.
package enum Hook: String, Hashable, Sendable, CaseIterable, Codable {
  /// The addresses are answered for here.
  case master
  /// Another node may hold them.
  case backup
  /// Something forbids to hold them here.
  case fault
  /// Another host, which is none of the cluster's, answers for an address that is held here.
  case conflict
  /// A server of a virtual service is well again, or has failed.
  case serverUp = "server-up"
  case serverDown = "server-down"
  /// A handover is agreed upon, and the addresses are about to be removed: it is waited for.
  case beforeRelease = "before-release"
  /// This node is about to become master: it is waited for, and may refuse.
  case beforePromote = "before-promote"

  /// The hook that is told of a state; nil when none is.
  package init?(_ state: GroupState) {
    switch state {
    case .initial: return nil
    case .backup: self = .backup
    case .master: self = .master
    case .fault: self = .fault
    }
  }

  /// Whether something waits for its end.
  package var isAwaited: Bool {
    switch self {
    case .master, .backup, .fault, .conflict, .serverUp, .serverDown: false
    case .beforeRelease, .beforePromote: true
    }
  }

  /// The hooks of a group that run one after the other.
  package enum Queue: Hashable, Sendable {
    /// What has become of the group.
    case changes
    /// What a promotion waits for: a hook that hangs elsewhere would delay a failover.
    case promotions
    /// What has become of servers. They may be many.
    case servers
  }

  package var queue: Queue {
    switch self {
    case .master, .backup, .fault, .conflict, .beforeRelease: .changes
    case .beforePromote: .promotions
    case .serverUp, .serverDown: .servers
    }
  }
}

/// The program of a hook.
package struct HookCommand: Hashable, Codable, Sendable {
  /// The absolute path of the executable, and its arguments.
  package var arguments: [String]
  /// Whom it runs as: a name in /etc/passwd, or `UID:GID`.
  package var user: String
  /// How long it may take.
  package var timeout: Duration

  package init(arguments: [String], user: String, timeout: Duration) {
    self.arguments = arguments
    self.user = user
    self.timeout = timeout
  }
}

/// A change of a group on this node, made or about to be, as hooks are notified of it.
package struct Transition: Hashable, Sendable {
  package let from: GroupState
  package let to: GroupState
  package let term: UInt64
  package let reason: Reason
  /// The hook that is notified; nil when none is.
  package let hook: Hook?

  /// - Parameter hook: That of the new state unless said otherwise.
  package init(from: GroupState, to: GroupState, term: UInt64, reason: Reason, hook: Hook? = nil) {
    self.hook = hook ?? Hook(to)
    self.from = from
    self.to = to
    self.term = term
    self.reason = reason
  }
}

/// A hook that a handover waits for.
package struct AwaitedHook: Hashable, Codable, Sendable {
  /// What its answer names.
  package let operation: UInt64
  /// When it is not waited for any longer.
  let until: Instant
  /// Whether it has ended.
  var hasEnded = false
}

/// The hooks of a group, as far as the state machine keeps account of them.
struct HookLedger: Hashable, Codable, Sendable {
  /// The state that hooks were last notified of.
  var notified: GroupState = .initial
  /// The operations of hooks that run, or wait for their turn, since their answers are waited for.
  var awaited: Set<UInt64> = []
  /// Whether the hook of the present state is new, or the addresses that it was notified of have changed.
  var isOutdated = false
  /// When the program of `master` or `before-promote` last ended.
  var endedAt: Instant?
}

extension GroupSettings {
  /// How much longer a handover may take because it waits for hooks.
  package var hookPatience: Duration {
    (hooks[.beforeRelease]?.timeout ?? .zero) + (hooks[.beforePromote]?.timeout ?? .zero)
  }
}

extension Group {
  /// Has the hook run for a state that the group has come to, once.
  mutating func notifyHook(of state: GroupState, _ outbox: inout Outbox) {
    guard state != hooks.notified else { return }
    let transition = Transition(from: hooks.notified, to: state, term: terms.current, reason: reason)
    (hooks.notified, hooks.isOutdated) = (state, false)
    if let hook = Hook(state), settings.hooks[hook] != nil {
      outbox.effects.append(.notifyHook(group: id, transition))
    }
  }

  /// Notes what a new configuration changes for the hook of the present state.
  mutating func noteChange(from old: GroupSettings, _ outbox: inout Outbox) {
    guard let hook = Hook(hooks.notified), let command = settings.hooks[hook] else { return }
    let former = old.hooks[hook]
    let isSame = command.arguments == former?.arguments && command.user == former?.user
    if !isSame || settings.virtualAddresses != old.virtualAddresses { hooks.isOutdated = true }
    notifyOfChange(&outbox)
  }

  /// Notifies the hook of a state that has not changed, once all addresses are here.
  mutating func notifyOfChange(_ outbox: inout Outbox) {
    guard hooks.isOutdated else { return }
    if case .holding(let holding) = phase, !holding.repairs.missing.isEmpty { return }
    hooks.isOutdated = false
    guard hooks.notified == publicState else { return }
    let transition = Transition(from: publicState, to: publicState, term: terms.current, reason: reason)
    outbox.effects.append(.notifyHook(group: id, transition))
  }

  /// Has the hook hear that the group stays, where another one may have prepared for its going, here or on the successor.
  mutating func notifyIfPreparedInVain() {
    if releaseHook != nil || handover?.phase == .offer && settings.hooks[.beforePromote] != nil { repeatMasterHook() }
  }

  /// Notifies that the group is not configured any more.
  mutating func notifyGone(_ outbox: inout Outbox) {
    (permits.hook, handover) = (nil, nil)
    forgetPlannedRelease()
    cancelUnneededHooks(&outbox)
    reason = .ineligible(.notParticipating)
    notifyHook(of: .fault, &outbox)
  }

  /// The hook that a planned release waits for, whoever elects the successor.
  var releaseHook: AwaitedHook? {
    if let hook = handover?.hook { return hook }
    if case .holding(let holding) = phase { return holding.releaseHook }
    return nil
  }

  /// Runs the hook before a planned release. Whether it has ended, or was waited for in vain.
  mutating func prepareRelease(because reason: Reason, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let command = settings.hooks[.beforeRelease] else { return true }
    if let hook = releaseHook {
      return hook.hasEnded || !wait(for: .releaseHook, until: hook.until, context)
    }
    let hook = AwaitedHook(operation: nextOperation(), until: context.now + command.timeout)
    if router == nil {
      handover?.hook = hook
      handover?.deadline = hook.until + Context.phaseDeadline
    } else {
      updateHolding { $0.releaseHook = hook }
    }
    let transition = Transition(from: .master, to: .backup, term: terms.current, reason: reason)
    run(.beforeRelease, hook.operation, transition, &outbox)
    _ = wait(for: .releaseHook, until: hook.until, context)
    return false
  }

  /// Runs a hook whose answer is waited for.
  mutating func run(_ hook: Hook, _ operation: UInt64, _ transition: Transition, _ outbox: inout Outbox) {
    hooks.awaited.insert(operation)
    outbox.effects.append(.runHook(group: id, operation: operation, hook, transition))
  }

  /// Takes the end of a hook. One that nobody waits for any more says nothing.
  mutating func hookFinished(
    operation: UInt64,
    refusal: String?,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    hooks.awaited.remove(operation)
    if releaseHook?.operation == operation {
      handover?.hook?.hasEnded = true
      updateHolding { $0.releaseHook?.hasEnded = true }
    }
    promotionHookFinished(operation: operation, refusal: refusal, context, &outbox)
  }

  /// Cancels the hooks that nobody waits for any more, whatever took their reason away: one that fences a host must not
  /// go on when that host is heard again.
  mutating func cancelUnneededHooks(_ outbox: inout Outbox) {
    guard !hooks.awaited.isEmpty else { return }
    var needed: Set<UInt64> = []
    if case .awaited(let operation, _)? = permits.hook { needed.insert(operation) }
    if let hook = releaseHook, !hook.hasEnded { needed.insert(hook.operation) }
    for operation in hooks.awaited.subtracting(needed).sorted() {
      outbox.effects.append(.cancelHook(group: id, operation: operation))
    }
    hooks.awaited.formIntersection(needed)
  }
}
