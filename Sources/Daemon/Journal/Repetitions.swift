// An address conflict or a flapping service repeats an event many times a second. The first records are kept, and the
// rest become one count per window, so that they do not push other events out of the log and the journal.

import Control

/// Suppresses records that repeat within a window.
struct Repetitions {
  /// How many records of one sort a window lets through.
  static let burst = 8
  /// The limit on sorts of hook records that a window tracks per group. The hooks of a thousand groups would fill the
  /// journal, and the status shows the last run of each anyway.
  static let mostHooks = 100

  /// Records are of one sort if they differ only in numbers.
  private struct Sort: Hashable {
    let kind: EventKind
    private(set) var group: String?
    private(set) var message: [Substring]

    init(_ record: EventRecord) {
      kind = record.kind
      group = record.group
      message = record.message.split(separator: " ").map { word in
        let bare = word.drop { $0 == "(" }.prefix { $0 != ")" && $0 != ":" && $0 != "," && $0 != ";" }
        return Double(bare) == nil ? word : "#"
      }
    }

    /// Removes the group's name, so that the records of all groups compare equal.
    mutating func dropGroup() {
      guard let name = group.take() else { return }
      message.removeAll { $0 == "\(name):" }
    }
  }

  private struct Count {
    var passed = 0
    /// The number of suppressed records, and the last of them.
    var held: (count: Int, last: EventRecord)?
  }

  private var counts: [Sort: Count] = [:]
  private var hooks = 0

  /// Whether this window has no records.
  var isEmpty: Bool { counts.isEmpty }

  /// Whether a record is to be kept and shown.
  mutating func admit(_ record: EventRecord) -> Bool {
    // Availability is computed from these records; dropping one would count as an outage until the next.
    guard !record.saysWhoServes, ![EventKind.drill, .group, .uncertain].contains(record.kind) else { return true }
    var sort = Sort(record)
    if record.kind == .hook, counts[sort] == nil {
      hooks += 1
      if hooks > Self.mostHooks { sort.dropGroup() }
    }
    guard counts[sort, default: Count()].passed >= Self.burst else {
      counts[sort, default: Count()].passed += 1
      return true
    }
    let former = counts[sort]?.held?.count ?? 0
    counts[sort]?.held = (count: former + 1, last: record)
    return false
  }

  /// Begins the next window.
  ///
  /// - Returns: The last suppressed record of each sort, and their count. A sort that keeps repeating is only counted
  ///   from then on.
  mutating func endWindow() -> [(count: Int, last: EventRecord)] {
    let held = counts.values.compactMap(\.held).sorted { $0.last.time < $1.last.time }
    counts = counts.compactMapValues { $0.held == nil ? nil : Count(passed: Self.burst) }
    hooks = 0
    return held
  }
}

extension EventRecord {
  var saysWhoServes: Bool {
    switch kind {
    case .transition: transition?.involvesMaster == true
    case .master: level == .info
    default: kind == .outage
    }
  }
}
