// Selects the events to show.

/// Conditions on events. A nil condition admits every event.
package struct EventFilter: Hashable, Sendable {
  /// The event must concern this group, alone or among others.
  package var group: String?
  /// The admitted kinds. An empty set admits all.
  package var kinds: Set<EventKind>
  /// The event must name this node.
  package var node: String?
  /// The earliest and the latest time of the event.
  package var from: Timestamp?
  package var until: Timestamp?
  /// The event must precede this record. Only a search of the journal can check that.
  package var before: EventPosition?
  /// Whether a search of the journal may omit records that later ones supersede. A daemon of 0.5.0 omits none.
  package var latestOnly: Bool

  package init(
    group: String? = nil,
    kinds: Set<EventKind> = [],
    node: String? = nil,
    from: Timestamp? = nil,
    until: Timestamp? = nil,
    before: EventPosition? = nil,
    latestOnly: Bool = false
  ) {
    self.kinds = kinds
    self.group = group
    self.node = node
    self.from = from
    self.until = until
    self.before = before
    self.latestOnly = latestOnly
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
