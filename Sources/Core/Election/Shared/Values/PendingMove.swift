// A move that would have happened by now if it did not need the operator. Every node finds it from the same reports, so
// a witness can raise the alert too.

import Base
import Settings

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

  /// What waits, why, and what to do.
  package func advice(for group: String) -> String {
    "the move to \(node) waits for the operator, and \(cause); `baton handover \(group) --to \(node)` carries it out"
  }

  /// - Parameters:
  ///   - records: What each live node says, this one included.
  ///   - isVacant: Whether there is no master out of hearing either.
  init?(_ records: [GroupRecord?], isVacant: Bool, _ settings: GroupSettings, _ context: Context) {
    let nodes: [(name: String, record: GroupRecord, rank: Rank)] = records.enumerated().compactMap { node, record in
      record.map { (context.names[node], $0, Rank($0, address: context.addresses[node])) }
    }
    let waiting = nodes.filter { $0.record.awaitsOperator && $0.record.state == .backup }
    guard let best = waiting.max(by: { $0.rank < $1.rank }) else { return nil }
    let successors = nodes.filter { $0.record.isEligible && $0.record.state != .master }
    guard let master = nodes.filter({ $0.record.state == .master }).max(by: { $0.record.term < $1.record.term }) else {
      guard isVacant, successors.isEmpty else { return nil }
      self.init(node: best.name, cause: .noMaster)
      return
    }
    if !master.record.isEligible {
      guard !successors.contains(where: { $0.rank.lacking <= master.rank.lacking }) else { return nil }
      self.init(node: best.name, cause: .masterUnfit)
      return
    }
    let gainsRouter: Bool = best.rank > master.rank && master.record.sessions?.isBehind(best.record.sessions) == true
    guard gainsRouter || best.rank.outranks(master: master.rank) else { return nil }
    if gainsRouter || best.rank.lacking < master.rank.lacking
      || master.record.effectivePriority < master.record.priority
    {
      self.init(node: best.name, cause: .masterUnfit)
    } else {
      guard settings.preempt, !best.record.holdsFailback else { return nil }
      self.init(node: best.name, cause: .failback)
    }
  }
}
