// A drill's mark exists only in the journal, and names its own length. So it outlives an agent that the drill kills, and
// expires when the drill itself is killed.

/// Announces that some groups are drilled from now on.
package struct DrillMark: Hashable, Sendable {
  package let groups: [String]
  /// The time after which the mark expires unless it is renewed.
  package let seconds: Int

  package init(groups: [String], seconds: Int) {
    self.groups = groups
    self.seconds = seconds
  }
}

/// The periods in which groups were drilled.
package struct DrillPeriods {
  /// By group, in the order of time.
  private var periods: [String: [(from: Timestamp, until: Timestamp)]] = [:]

  /// - Parameter records: Of any nodes, by one clock, in any order.
  package init(_ records: some Sequence<EventRecord>) {
    let marks: [EventRecord] = records.filter { $0.kind == .drill }
    for mark in marks.sorted(by: { ($0.time, $0.sequence) < ($1.time, $1.sequence) }) {
      if mark.drill?.hasEnded == true {
        for group in Array(periods.keys) { _ = moveEnd(of: group, to: mark.time, at: mark.time) }
      } else if let seconds = mark.drill?.seconds {
        let end: Timestamp = mark.time + .seconds(seconds)
        for group in mark.groups ?? mark.group.map({ [$0] }) ?? [] {
          let isRenewal = moveEnd(of: group, to: end, at: mark.time)
          if !isRenewal { periods[group, default: []].append((mark.time, end)) }
        }
      }
    }
  }

  /// - Returns: False if the group is not marked at that time.
  private mutating func moveEnd(of group: String, to end: Timestamp, at time: Timestamp) -> Bool {
    guard let last = periods[group]?.lastIndex(where: { $0.until >= time }) else { return false }
    periods[group]?[last].until = end
    return true
  }

  /// Whether a period lies wholly within one drill of the group. An outage that outlasts a drill is a real incident.
  package func covers(_ group: String, from: Timestamp, until: Timestamp) -> Bool {
    periods[group]?.contains { $0.from <= from && until <= $0.until } ?? false
  }
}
