// The answer of `baton why`: the last move, or the obstacle while there is no master.

import Base

extension StatusReport {
  /// The answer in one sentence.
  ///
  /// - Parameter history: The group's events, oldest first.
  package func headline(of group: GroupReport, history: [EventRecord] = []) -> String {
    if group.isAnycast { return "\(group.name) (anycast): \(group.servedText)." }
    guard let master = group.master else {
      return group.obstacles.first?.cause ?? "\(group.name) has no known master."
    }
    if master == node {
      return "\(node) has been master of \(group.name) for \((time - group.since).readable): \(group.reason)."
    }
    return lastMove(of: group.name, to: master, history) ?? "\(master) is master of \(group.name)."
  }

  /// Further notes on the group's state, one sentence each.
  package func notes(on group: GroupReport) -> [String] {
    var notes: [String] = []
    if let holder = group.unknownHolder {
      notes.append(GroupReport.waiting(forHolder: holder, of: group.name))
    } else if group.electedMaster != node, group.obstacles.isEmpty {
      // Beside an obstacle, the reason for the last transition would only mislead.
      notes.append(localState(in: group, for: (time - group.since).readable))
    }
    if let move = group.pendingMove, move.isUrgent { notes.append(move.note(group: group.name)) }
    notes += group.handoverOnly?.notes ?? []
    notes += group.moveNotes
    notes += group.excuseFindings(on: node).map(\.text)
    return notes.uniqued().map { "\($0)." }
  }

  /// The move to another node; nil if this node has not seen it.
  private func lastMove(of group: String, to master: String, _ history: [EventRecord]) -> String? {
    let tenures: [(node: String, since: Timestamp)] = history.filter(\.namesNewMaster).map {
      ($0.master?.node ?? node, $0.time)
    }
    guard let index = tenures.lastIndex(where: { $0.node != master }), index + 1 < tenures.count else { return nil }
    let former: String = tenures[index].node
    let move = "\(group) moved from \(former) to \(master) \((time - tenures[index + 1].since).readable) ago"
    let release: EventRecord? = history.last { $0.transition?.from == .master }
    guard former == node, let reason = release?.transition?.reason else {
      return "\(move); `baton why \(group)` on \(master) names the cause."
    }
    return "\(move): \(reason)."
  }
}

extension WhyReport {
  /// The events that led to the last move, and all since.
  package var sinceLastMove: [EventRecord] {
    let moves: [Int] = transitions.indices.filter { transitions[$0].namesNewMaster }
    guard let last = moves.last else { return transitions }
    let start: Timestamp = transitions[last].time + .seconds(-10)
    let previous: Int = moves.dropLast().last ?? 0
    return Array(transitions[previous...].drop { $0.time < start })
  }
}

extension EventRecord {
  /// Whether this node or another has become master. A `master` warning reports a rival or a vacancy instead.
  fileprivate var namesNewMaster: Bool {
    transition?.to == .master || kind == .master && level == .info
  }
}
