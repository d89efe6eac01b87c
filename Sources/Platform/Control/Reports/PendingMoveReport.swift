/// A move that would happen by itself if its target were not `handover-only`.
package struct PendingMoveReport: Codable, Hashable, Sendable {
  /// Why the group should move.
  package enum Cause: String, LenientWord {
    case noMaster = "no-master"
    /// The master is ineligible, degraded, or can serve fewer VIPs.
    case masterUnfit = "master-unfit"
    /// The target only ranks higher.
    case failback

    package static var standIn: Cause { .masterUnfit }
  }

  /// The best of the nodes that wait.
  package var node: String
  package var cause: Cause

  package init(node: String, cause: Cause) { (self.node, self.cause) = (node, cause) }

  /// Whether clients suffer until the operator acts.
  package var isUrgent: Bool { cause != .failback }

  /// What waits, and the command to type.
  package func note(group: String) -> String {
    let command: String = "`baton handover \(group) --to \(node)`"
    return switch cause {
    case .noMaster: "the move to \(node) waits for the operator: run \(command)"
    case .masterUnfit: "the master is unfit, and the move to \(node) waits for the operator: run \(command)"
    case .failback: "failback to \(node) waits for the operator; \(command) moves the group"
    }
  }
}
