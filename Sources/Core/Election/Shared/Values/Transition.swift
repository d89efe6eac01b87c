// What a hook is told.

import Heartbeats
import Settings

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

extension Hook {
  /// The hook that is told of a state; nil when none is.
  package init?(_ state: GroupState) {
    switch state {
    case .initial: return nil
    case .backup: self = .backup
    case .master: self = .master
    case .fault: self = .fault
    }
  }
}
