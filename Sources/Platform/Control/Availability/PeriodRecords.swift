// A report needs all records of its period, and each group's state when the period began. That state may date from the
// agent's start a year ago. But each record overrides the earlier ones of its sort, so the last ones of each sort suffice.

extension EventRecord {
  /// How many records of a sort `EventFilter.latestOnly` admits. The end of an outage may be noted after the beginning
  /// of the next one, so one is too few.
  package static let latestOfSort: Int = 2

  /// Records are of one sort if they have the same groups, kind and level, and the same texts after these.
  package static let marksOfSort: [String] =
    ["probe", "verdict", "of", "by", "from", "to", "node", "became", "phase"].map { "\"\($0)\":\"" }
    + [OldJournal.addition]

  /// Whether later records of its sort say all that it says about the state after them.
  package var canBeSuperseded: Bool {
    [.transition, .master, .peer, .outage, .uncertain, .rideThrough, .probe, .configuration].contains(kind)
  }

  /// Whether earlier records are of another run, or may mean other groups by the same names.
  package var separatesSorts: Bool {
    kind == .start || kind == .group || !OldJournal.addedGroups(in: reload?.changes ?? []).isEmpty
  }
}

extension JournalReader {
  /// The records that a report needs of this node's journal, oldest first.
  ///
  /// - Parameter others: The journals of other nodes. Clocks are aligned by the records of the time that they cover.
  package func records(
    on groups: [GroupReport],
    since from: Timestamp,
    beside others: [[EventRecord]] = []
  ) throws(ControlError) -> [EventRecord] {
    let shared: Timestamp = others.joined().map { $0.time + .seconds(-86_400) }.min() ?? from
    let begin: Timestamp = min(from, shared)
    // Older pages are not needed, since the journal records each group's state again after a start.
    func hasStart(_ page: [EventRecord]) -> Bool { page.contains { $0.kind == .start && $0.time < from } }
    // Each page counts the sorts anew, so it must have room for those of all groups.
    let size: Int = min(ControlProtocol.pageSize + 32 * groups.count, ControlProtocol.maximumEventLimit)
    var recent: [EventRecord] = []
    var margin: Duration = .seconds(3_600)
    while true {
      let cut: Timestamp = begin + (.zero - margin)
      func passesCut(_ page: [EventRecord]) -> Bool { page.contains { $0.time < cut } }
      var filter: EventFilter = .ofService
      filter.before = recent.first?.position
      if !passesCut(recent) {
        recent = try journal(matching: filter, isEnough: { hasStart($0) || passesCut($0) }) + recent
      }
      guard passesCut(recent), !hasStart(recent) else { return recent }
      (filter.before, filter.latestOnly) = (recent.first?.position, true)
      let records: [EventRecord] = try journal(matching: filter, pageSize: size, isEnough: hasStart) + recent
      // An outage has the cause with which it began, so all records are needed back to a moment without one.
      let before: [AvailabilityReport] = AvailabilityReport.all(groups, [records], from: cut, until: begin)
      guard before.contains(where: \.isTroubledThroughout) else { return records }
      margin *= 8
    }
  }
}

extension AvailabilityReport {
  /// Whether there is an outage or uncertain time, and not a second in which the group was certainly served.
  fileprivate var isTroubledThroughout: Bool {
    let doubtful: Double = uncertainSeconds ?? 0
    return unservedSeconds + doubtful > 0 && servedSeconds - doubtful < 1
  }
}
