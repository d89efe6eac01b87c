// A fight over an address, or a service that flaps, says the same thing many times a second. The first records tell
// what happens. Of those that follow, one in each window says how many they were, so that neither the log nor the
// journal loses what else happened.

import Control

/// Suppresses records that repeat within a window.
struct Repetitions {
  /// How many records of one sort a window lets through.
  static let burst = 8
  /// How many sorts of records about hooks a window tells apart by their group. Those of a thousand groups would leave
  /// nothing else in the journal, and the status has the last run of each.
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

    /// Makes it the same for all groups.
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

  /// Whether nothing was said in this window.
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
  /// - Returns: The last record of each sort that was held back, and how many there were. What goes on like that is
  ///   only summed up from then on.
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
