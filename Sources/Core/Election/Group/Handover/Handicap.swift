// A node with a handicap stays eligible: when the master has to go, trying that node is better than a certain outage.

import Heartbeats

/// A known fault that keeps planned moves away from a node, unless the master has it too.
package enum Handicap: Hashable, Sendable {
  case provider
  case programs

  /// Returns the handicap of a node with these failures; nil if the node is no worse off than the master.
  package init?(_ failures: HookSet, master: HookSet) {
    if failures.programs == .cannotTakeOver, master.programs != .cannotTakeOver {
      self = .programs
    } else {
      guard failures.hasProvider, !master.hasProvider else { return nil }
      self = .provider
    }
  }

  package func refusal(toMove group: String, to node: String) -> String {
    let fault: String =
      switch self {
      case .provider: "whose provider fails"
      case .programs: "where a hook or the provider cannot run"
      }
    return "\(group) does not move to \(node), \(fault); `baton status` there says how, "
      + "and `baton handover` with --force moves it all the same"
  }
}
