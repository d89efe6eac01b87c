// The default of `safety` changes with each added node. It has to stay so, because released peers compute it too.

import Settings

/// Asks a cluster of four or more nodes to write `safety` down.
package struct SafetyAdvice: Sendable {
  package let problem: String
  package let remedy: String

  /// Nil if the number of nodes decides no group's safety.
  package init?(_ settings: ClusterSettings) {
    let count: Int = settings.nodes.count
    guard count >= 4, settings.arbiter == nil else { return nil }
    let groups: [GroupSettings] = settings.groups.filter { $0.isSafetyDefault && $0.supports(.quorum) }
    guard let safety = groups.first?.safety else { return nil }
    problem =
      safety == .quorum
      ? "`safety` is not set, so these \(count) nodes lose their quorum when one is added or removed"
      : "`safety` is not set, so these \(count) nodes have no quorum, and a network partition causes split brain"
    let allowsQuorum: Bool =
      settings.isGated && settings.interval >= Draft.shortestQuorum
      && groups.allSatisfy { $0.delivery.drainOrOverlap == nil }
    remedy = "write \(allowsQuorum ? "`safety: quorum`, or " : "")`safety: available` to accept split brain"
  }
}
