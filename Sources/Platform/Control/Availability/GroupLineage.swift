// A journal names each group as it was called then. A history goes on through a rename, and begins anew when a name
// that was removed is added again.

/// Translates the group names of a journal into today's, reading it backwards.
struct GroupLineage {
  /// Today's names for each name that has changed its meaning.
  private var heirs: [String: [String]] = [:]
  /// The groups whose next transition is their first in this run of the agent.
  private var starting: Set<String> = []

  /// - Parameter records: One node's records, oldest first.
  static func withPresentNames(_ records: [EventRecord]) -> [EventRecord] {
    let firstExplicit: Int = records.firstIndex { $0.kind == .group } ?? records.count
    var lineage = GroupLineage()
    var translated: [EventRecord] = []
    for index in records.indices.reversed() {
      translated += lineage.translate(records[index])
      lineage.take(records[index], isOld: index < firstExplicit)
    }
    return translated.reversed()
  }

  private func names(of group: String) -> [String] { heirs[group] ?? [group] }

  private func translate(_ record: EventRecord) -> [EventRecord] {
    guard !heirs.isEmpty else { return [record] }
    var copy: EventRecord = record
    guard let group = record.group else {
      copy.groups = record.groups?.flatMap { names(of: $0) }
      return [copy]
    }
    return names(of: group).map { (name: String) -> EventRecord in
      copy.group = name
      return copy
    }
  }

  private mutating func take(_ record: EventRecord, isOld: Bool) {
    let named: [String] = record.namedGroups ?? []
    switch record.kind {
    case .group: for group in named { introduce(group, from: record.groupChange?.formerName) }
    case .transition:
      if record.transition?.from == .initial { starting.formUnion(named) } else { starting.subtract(named) }
    case .start: starting = []
    case .configuration where isOld: takeOldReload(record.reload?.changes ?? [])
    default: break
    }
  }

  private mutating func introduce(_ group: String, from origin: String?) {
    if let origin { heirs[origin] = Set(names(of: origin) + names(of: group)).sorted() }
    heirs[group] = []
  }

  /// Before 0.5.0, a rename was logged as an addition and a removal. But only a new group goes through its startup.
  private mutating func takeOldReload(_ changes: [String]) {
    let removed = OldJournal.removedGroups(in: changes)
    for group in OldJournal.addedGroups(in: changes) {
      introduce(group, from: removed.count == 1 && !starting.contains(group) ? removed[0] : nil)
    }
  }
}
