import Settings

/// Where conclusions go: effects in order, and whether peers must hear of it at once.
package struct Outbox: Sendable {
  package var effects: [Effect] = []
  package var isDirty = false
  /// When further groups may move.
  var pacer = Pacer()
  /// When further groups may ping.
  var pings = PingBudget()

  mutating func journal(_ event: Event) { effects.append(.journal(event)) }
}
