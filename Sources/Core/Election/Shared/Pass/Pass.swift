// The functions of a group and its parts follow one convention.
//
// A question takes a `Context` and changes nothing. A function that sets timers or emits effects takes a `Pass`.
//
// - `note…` and `hear` store a fact, with whatever follows from that fact alone.
// - `review…` brings one part up to date with all facts, and leaves the group in its state.
// - `decide…` applies a rule that may change the group's state, and returns a `RuleResult`.
//
// Any other verb names an action, such as `promote` or `release`. The node uses `note…` and `review…` likewise.

import Base

/// The context that a group reads and the output that it writes while it handles one input.
struct Pass {
  let context: Context
  var outbox: Outbox
  var alarms: Alarms
  var operations: Operations

  var now: Instant { context.now }
  /// This node's index in the configured list of nodes.
  var here: Int { context.here }

  mutating func emit(_ effect: Effect) { outbox.effects.append(effect) }

  mutating func journal(_ event: Event) { outbox.journal(event) }

  /// Makes the node send the group's record right after the current input, instead of with the next regular heartbeat.
  mutating func tellPeers() { outbox.isDirty = true }

  /// A new number for an effect whose result comes back as an input.
  mutating func nextOperation() -> UInt64 { operations.next() }

  /// Sets an alarm and returns `.pending` if `end` is in the future. Returns `.over` if `end` has passed or is nil.
  @discardableResult
  mutating func wait(for alarm: Alarm, until end: Instant?) -> Wait {
    guard let end, now < end else { return .over }
    alarms.set(alarm, at: end)
    return .pending
  }
}
