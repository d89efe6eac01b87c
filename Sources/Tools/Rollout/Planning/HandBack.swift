// Decides how a node gets a group back after a drill's step, or after it has undone a step of `baton apply`.
// `baton hand-back` carries the decisions out on that node, so they need no connection to the workstation.

import Control

/// The return of one group to the node that reports the status.
package struct HandBack: Hashable, Sendable {
  package enum Occasion: String, CaseIterable, Sendable {
    /// A drill has moved the group away.
    case drill
    /// The node had the group by a manual handover, which the undoing of a step may have ended.
    case apply
  }

  package enum Decision: Hashable, Sendable {
    case wait
    /// The node has the group again.
    case finish
    /// A third node has the group, perhaps because an operator has moved it there.
    case leave
    /// The node asks for the group. If `isLastAttempt`, a refusal ends the hand-back.
    case ask(isLastAttempt: Bool)
  }

  private static let maximumAttempts = 5

  package let occasion: Occasion
  /// The node to which the drill has moved the group. After a fault, that is the first other master that is seen.
  package private(set) var holder: String?
  package private(set) var attempts = 0

  package init(after occasion: Occasion, from holder: String? = nil) {
    self.occasion = occasion
    self.holder = holder
  }

  package func decision(for group: GroupReport, on node: String) -> Decision {
    guard let master = group.master else { return .wait }
    let isEligible: Bool = group.member(node)?.eligible == true
    switch occasion {
    case .apply:
      // A master without a manual handover is about to be preempted, and can only ask for the group after that.
      if master == node { return group.manualHandover == nil ? .wait : .finish }
      return isEligible ? .ask(isLastAttempt: true) : .wait
    case .drill:
      if master == node { return group.state == .master ? .finish : .wait }
      guard master == holder ?? master else { return .leave }
      // A probe with a weight leaves the node eligible while it fails.
      guard isEligible, group.state == .backup, !group.probes.contains(where: { $0.verdict == .failing }) else {
        return .wait
      }
      // A `before-` hook may fence a host, so it must not run repeatedly.
      let mayFence: Bool = group.hooks?.contains { $0.kind.isAwaited } == true
      return .ask(isLastAttempt: mayFence || attempts + 1 >= Self.maximumAttempts)
    }
  }

  /// Remembers what later decisions depend on.
  package mutating func record(_ decision: Decision, for group: GroupReport, on node: String) {
    if holder == nil, group.master != node { holder = group.master }
    if case .ask = decision { attempts += 1 }
  }
}
