// Selects the events to show.

/// Conditions on events. A nil condition admits every event.
package struct EventFilter: Hashable, Sendable {
  /// The group that it concerns, alone or among others.
  package var group: String?
  /// The kinds that it may have; none for any.
  package var kinds: Set<EventKind>
  /// A node that it names.
  package var node: String?
  /// When it happened at the earliest, and at the latest.
  package var from: Timestamp?
  package var until: Timestamp?
  /// A record before which it was noted. Only a search of the journal can tell that.
  package var before: EventPosition?

  package init(
    group: String? = nil,
    kinds: Set<EventKind> = [],
    node: String? = nil,
    from: Timestamp? = nil,
    until: Timestamp? = nil,
    before: EventPosition? = nil
  ) {
    self.kinds = kinds
    self.group = group
    self.node = node
    self.from = from
    self.until = until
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
