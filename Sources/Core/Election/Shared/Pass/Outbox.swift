import Settings

/// The output of the state machine: its effects in order, and whether a heartbeat must be sent at once.
package struct Outbox: Sendable {
  package var effects: [Effect] = []
  package var isDirty = false
  /// Limits the rate at which this node's groups move.
  var pacer = Pacer()
  /// Limits the rate at which this node's groups ping their VIPs.
  var pings = PingBudget()

  mutating func journal(_ event: Event) { effects.append(.journal(event)) }
}
