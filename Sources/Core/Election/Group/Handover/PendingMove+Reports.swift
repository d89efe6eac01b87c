// Works out from all nodes' reports whether a move to a `handover-only` node is waiting for the operator.

import Base
import Heartbeats
import Settings

extension PendingMove {
  /// - Parameters:
  ///   - records: The report of each live node, including this one.
  ///   - isVacant: Whether nothing suggests a master that this node cannot hear.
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
    let gainsRouter: Bool =
      best.rank > master.rank && master.record.bgpSessions?.isBehind(best.record.bgpSessions) == true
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
