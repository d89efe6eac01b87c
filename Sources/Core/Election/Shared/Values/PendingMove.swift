// A move that would have happened by now if it did not need the operator. Every node finds it from the same reports, so
// a witness can raise the alert too.

/// A move that waits for `baton handover`.
package struct PendingMove: Hashable, Codable, Sendable {
  package enum Cause: String, Hashable, Codable, Sendable, CaseIterable, CustomStringConvertible {
    case noMaster = "no-master"
    /// The master is ineligible, degraded, or can serve fewer VIPs.
    case masterUnfit = "master-unfit"
    case failback

    package var description: String {
      switch self {
      case .noMaster: "the group has no master"
      case .masterUnfit: "the master is unhealthy, in maintenance or cannot serve all VIPs"
      case .failback: "that node ranks above the master"
      }
    }
  }

  /// The best node that could take the group.
  package let node: String
  package let cause: Cause

  package init(node: String, cause: Cause) { (self.node, self.cause) = (node, cause) }

  /// Returns the message that tells the operator which move is waiting, why, and which command carries it out.
  package func advice(for group: String) -> String {
    "the move to \(node) waits for the operator, and \(cause); `baton handover \(group) --to \(node)` carries it out"
  }

}
