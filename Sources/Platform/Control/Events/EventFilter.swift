// Selects the events to show.

/// What an event has to be like; whatever is nil admits all.
package struct EventFilter: Hashable, Sendable {
  /// The group that it concerns, alone or among others.
  package var group: String?
  /// The kinds that it may have; none for any.
  package var kinds: Set<String>
  /// A node that it names.
  package var node: String?
  /// When it happened at the earliest, and at the latest.
  package var from: Timestamp?
  package var until: Timestamp?
  /// A record before which it was noted. Only a search of the journal can tell that.
  package var before: EventPosition?

  /// - Parameter kind: Its kind, or several with commas between them.
  package init(
    group: String? = nil,
    kind: String? = nil,
    node: String? = nil,
    from: Timestamp? = nil,
    until: Timestamp? = nil,
    before: EventPosition? = nil
  ) {
    kinds = Set((kind ?? "").split(separator: ",").map(String.init))
    (self.group, self.node, self.from, self.until) = (group, node, from, until)
    self.before = before
  }

  /// Whether events from before the agent began are asked for, too.
  package var reachesBack: Bool { from != nil || until != nil || before != nil }

  package func admits(_ record: EventRecord) -> Bool {
    if let group, record.group != group, record.groups?.contains(group) != true { return false }
    if !kinds.isEmpty, !kinds.contains(record.kind) { return false }
    if let node, !record.fields.values.contains(node) { return false }
    if let from, record.time < from { return false }
    if let until, record.time > until { return false }
    return true
  }
}
