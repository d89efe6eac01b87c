// Keeps recent events for `events` and `why`. They live on the control loop, so that a query cannot delay a heartbeat.

import Control
import Election

/// The records of this incarnation of the agent, the newest thousand of them. Used on the control loop only.
struct RecentEvents {
  /// How many records are kept.
  static let capacity = 1000

  private(set) var records: [EventRecord] = []
  private var lastSequence: UInt64 = 0
  /// The number of group names in records that cover several groups, and its limit.
  private var names = 0
  private static let mostNames = 100_000
  private var repetitions = Repetitions()
  /// The names of the groups with `mode: anycast`.
  var anycastGroups: Set<String> = []

  /// Whether the current window has any records, and so needs to be ended.
  var hasWindow: Bool { !repetitions.isEmpty }

  /// Stores the node's events of one moment. Repetitions are only counted.
  mutating func note(_ events: [Event], at time: Timestamp) -> [EventRecord] {
    EventDigest.all(of: events).compactMap { [anycastGroups] digest in
      keep { sequence in
        var record: EventRecord = digest.record(sequence: sequence, at: time)
        if digest.showsOtherServer(of: anycastGroups) { record.markAsAnycast() }
        return record
      }
    }
  }

  /// Stores an event of the host. Returns nil for a repetition, which is only counted.
  mutating func note(_ event: HostEvent, at time: Timestamp) -> EventRecord? {
    keep { event.record(sequence: $0, at: time) }
  }

  /// Begins the next window, and stores a count for each sort of suppressed record.
  mutating func endWindow() -> [EventRecord] {
    repetitions.endWindow().map { count, last in
      append(
        EventRecord(
          sequence: lastSequence + 1,
          time: last.time,
          level: last.level,
          group: last.group,
          kind: last.kind,
          message: "\(last.message) (the last of \(count) similar events)",
          fields: last.fields.merging(["repeats": "\(count)"]) { old, _ in old }
        )
      )
    }
  }

  private mutating func keep(_ record: (UInt64) -> EventRecord) -> EventRecord? {
    let record = record(lastSequence + 1)
    return repetitions.admit(record) ? append(record) : nil
  }

  private mutating func append(_ record: EventRecord) -> EventRecord {
    lastSequence += 1
    records.append(record)
    names += record.groups?.count ?? 0
    while records.count > Self.capacity || names > Self.mostNames, records.count > 1 {
      names -= records.removeFirst().groups?.count ?? 0
    }
    return record
  }

  /// The last records after the one with a given number.
  func last(_ limit: Int, after sequence: UInt64?) -> [EventRecord] {
    Array(records.filter { $0.sequence > sequence ?? 0 }.suffix(limit))
  }

  /// What led to a group's present state: its own records, and what happened to peers and links just before.
  func history(of group: String, limit: Int) -> [EventRecord] {
    Array(
      ClockCorrection.corrected(records).filter { record in
        if let groups = record.groups { return groups.contains(group) }
        return record.group == group || (record.group == nil && Self.explains.contains(record.kind))
      }.suffix(limit)
    )
  }

  private static let explains: Set<EventKind> = [
    .peer, .path, .link, .late, .lease, .lapse, .agent, .guardian, .maintenance, .configuration, .defect,
    .drill,
  ]
}
