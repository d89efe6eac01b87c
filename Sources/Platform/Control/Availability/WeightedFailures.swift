// Journals before 0.5.0 have no `uncertain` records, but they have the verdicts of their own node's probes.

import Base

/// Finds the periods in which a weighted probe was failing while the journal's node was master.
struct WeightedFailures {
  private let weighted: Set<String>
  private var failing: Set<String> = []
  private var isMaster = false
  private var open: Availability.Outage?
  private var periods: [Availability.Outage] = []

  private init(of group: GroupReport) {
    weighted = Set(group.probes.filter { $0.consequence.isWeight }.map(\.name))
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
    let time: Instant = (record.start?.aliveUntil ?? record.time).instant
    switch record.kind {
    case .transition: isMaster = record.transition?.to == .master
    case .probe:
      guard let probe = record.probe, probe.isLocal, let name = probe.name, weighted.contains(name) else { return }
      if probe.isPassing == false { failing.insert(name) }
      if probe.isPassing == true { failing.remove(name) }
    case .start:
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
