import Health
import Heartbeats
import Settings

/// A completed or imminent change of a group's state on this node, as it is passed to a hook.
package struct Transition: Hashable, Sendable {
  package let from: GroupState
  package let to: GroupState
  package let term: UInt64
  package let reason: Reason
  /// The hook to run, or nil if the new state has no hook.
  package let hook: Hook?
  /// Nil unless the hook is that of a state.
  package let probes: ProbeSummary?

  /// - Parameter hook: The hook to run. It defaults to the hook of the new state.
  package init(
    from: GroupState,
    to: GroupState,
    term: UInt64,
    reason: Reason,
    hook: Hook? = nil,
    probes: ProbeSummary? = nil
  ) {
    self.hook = hook ?? Hook(to)
    self.from = from
    self.to = to
    self.term = term
    self.reason = reason
    self.probes = probes
  }
}

extension Hook {
  /// Creates the hook that runs when a group enters the state. Nil for `init`, which has no hook.
  package init?(_ state: GroupState) {
    switch state {
    case .initial: return nil
    case .backup: self = .backup
    case .master: self = .master
    case .fault: self = .fault
    }
  }
}
