// Journals before 0.5.0 have no `uncertain` records, but they have the verdicts of their own node's probes.

import Base

/// Finds the periods in which a weighted probe was failing while the journal's node was master.
struct WeightedFailures {
  private let weighted: Set<String>
  private var failing: Set<String> = []
  private var isMaster: Bool = false
  private var open: Availability.Outage?
  private var periods: [Availability.Outage] = []

  private init(of group: GroupReport) {
    weighted = Set(group.probes.filter { $0.consequence.hasPrefix("weight") }.map(\.name))
  }

  /// Returns the periods by group. An anycast group may have been served by another node.
  static func all(of groups: [GroupReport], in records: [EventRecord], until end: Instant) -> [String: [Availability
    .Outage]]
  {
    var all: [String: WeightedFailures] = [:]
    for group in groups where !group.isAnycast { all[group.name] = WeightedFailures(of: group) }
    all = all.filter { !$0.value.weighted.isEmpty }
    let names: [String] = Array(all.keys)
    for record in records {
      for group in record.namedGroups ?? names { all[group]?.take(record) }
    }
    for group in names { all[group]?.finish(at: end) }
    return all.mapValues(\.periods)
  }

  private mutating func take(_ record: EventRecord) {
    let time: Instant = (record.fields["aliveUntil"].flatMap { Timestamp($0) } ?? record.time).instant
    switch record.kind {
    case "transition": isMaster = record.fields["to"] == "master"
    case "probe" where record.fields["of"] == nil && record.fields["by"] == nil:
      guard let probe = record.fields["probe"], weighted.contains(probe) else { return }
      if record.fields["verdict"] == "failing" { failing.insert(probe) }
      if record.fields["verdict"] == "passing" { failing.remove(probe) }
    case "start":
      isMaster = false
      failing = []
    default: return
    }
    guard isMaster, let probe = failing.min() else { return finish(at: time) }
    let cause = OutageCause(.software, "weighted probe \(probe) fails on the master")
    open = open ?? Availability.Outage(from: time, until: time, cause: cause)
  }

  private mutating func finish(at time: Instant) {
    guard var period = open.take() else { return }
    period.until = max(time, period.from)
    periods.append(period)
  }
}
