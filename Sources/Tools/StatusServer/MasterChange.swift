// When a group last changed its master, and why: read from the journal, so that it is known after a restart too.

import Base
import Control

/// A group went from one node to another.
struct MasterChange: Hashable, Sendable {
  var group: String
  var from: String
  var to: String
  /// When the reporting node learnt of it.
  var time: Timestamp
  /// Whether an operator or a preemption caused it; nil when the journal does not say.
  var isPlanned: Bool?
  var cause: String?
  /// How long no node served the group.
  var outage: Duration?
  /// Whether it happened at some time before `time`, while the agent was not running.
  var wasMissed = false
  var isDrill = false

  /// The last failover, and the last change if that came later: a failback or drill must not hide an earlier failure.
  ///
  /// - Parameters:
  ///   - records: What `EventFilter.ofService` admits, oldest first.
  ///   - availability: Its outages name the cause as `baton report` does.
  static func latest(in records: [EventRecord], of status: StatusReport, _ availability: [AvailabilityReport])
    -> [MasterChange]
  {
    var reader = Reader(node: status.node, groups: Set(status.groups.filter { !$0.isAnycast }.map(\.name)))
    for record in records { reader.take(record) }
    let outages: [String: [AvailabilityReport.Outage]] = Dictionary(availability.map { ($0.group, $0.outages) }) { $1 }
    let drills = DrillPeriods(records)
    var latest: [MasterChange] = []
    for var change in reader.changes.reversed() {
      change.explain(by: outages[change.group] ?? [])
      // The node that a drill has stopped cannot match the change with an outage.
      if change.outage == nil { change.isDrill = drills.covers(change.group, from: change.time, until: change.time) }
      let isFailover: Bool = change.isPlanned == false && !change.isDrill
      if latest.isEmpty || isFailover { latest.insert(change, at: 0) }
      if isFailover { break }
    }
    return latest
  }

  /// Takes over the facts of the outage that this change ended.
  private mutating func explain(by outages: [AvailabilityReport.Outage]) {
    // The successor measures the outage, and this node hears of the successor up to some heartbeats later.
    let distance = { [time] (outage: AvailabilityReport.Outage) -> UInt64 in
      outage.until.map { ($0.milliseconds - time.milliseconds).magnitude } ?? .max
    }
    guard !wasMissed, let end = outages.min(by: { distance($0) < distance($1) }), distance(end) <= 2_000 else { return }
    outage = .seconds(end.seconds)
    isDrill = end.drill == true
    guard isPlanned == nil || end.origin != .unknown else { return }
    isPlanned = end.planned
    cause = end.cause
  }

  /// Follows each group's master through the records.
  private struct Reader {
    private struct Tenure {
      var master: String
      /// Why the master gave up the group, if that was recorded before the successor was known.
      var end: (isPlanned: Bool, cause: String?)?
      var spansRestart = false
    }

    let node: String
    let groups: Set<String>
    private var tenures: [String: Tenure] = [:]
    private(set) var changes: [MasterChange] = []

    init(node: String, groups: Set<String>) {
      self.node = node
      self.groups = groups
    }

    mutating func take(_ record: EventRecord) {
      let concerned: [String] = (record.groups ?? record.group.map { [$0] } ?? []).filter(groups.contains)
      let reason: (Bool, String?) = (record.transition?.isPlanned == true, record.transition?.reason)
      switch record.kind {
      case .start: for group in tenures.keys { tenures[group]?.spansRestart = true }
      case .transition where record.transition?.to == .master:
        for group in concerned {
          if tenures[group]?.end == nil { tenures[group]?.end = reason }
          // No node misses its own promotion.
          tenures[group]?.spansRestart = false
          begin(node, in: group, at: record.time)
        }
      case .transition where record.transition?.from == .master:
        for group in concerned where tenures[group]?.master == node { tenures[group]?.end = reason }
      // A warning of this kind names a rival, who is no successor.
      case .master where record.level == .info:
        guard let master = record.master?.node else { return }
        for group in concerned { begin(master, in: group, at: record.time) }
      case .peer:
        for (group, tenure) in tenures where tenure.master == record.peer?.node {
          switch record.peer?.became {
          case .dead, .released: tenures[group]?.end = (false, record.message)
          case .left: tenures[group]?.end = (true, record.message)
          case .alive: tenures[group]?.end = nil
          default: break
          }
        }
      default: break
      }
    }

    private mutating func begin(_ master: String, in group: String, at time: Timestamp) {
      guard let former = tenures.updateValue(Tenure(master: master), forKey: group), former.master != master else {
        return
      }
      var change = MasterChange(group: group, from: former.master, to: master, time: time)
      change.isPlanned = former.end?.isPlanned
      change.cause = former.end?.cause
      change.wasMissed = former.spansRestart
      // A master whose agent exited without logging a stop has failed.
      if former.spansRestart, former.master == node, former.end == nil { change.isPlanned = false }
      changes.append(change)
    }
  }
}
