// Reconstructs a group's past state from the journal.

import Base
import Control

/// A group's state at a past moment.
struct PastStanding: Equatable {
  let group: String
  let time: Timestamp
  /// What happened to the group up to then, oldest first.
  let events: [EventRecord]
  /// When the agent was last known to be alive, if it was not running at that moment.
  let aliveUntil: Timestamp?

  /// - Parameter next: The first start of an agent after that moment; nil when there was none.
  init(of group: String, at time: Timestamp, _ events: [EventRecord], next: EventRecord?) {
    self.group = group
    self.time = time
    self.events = events
    let alive = next?.start?.aliveUntil
    aliveUntil = alive.flatMap { $0 < time ? $0 : nil }
  }

  /// The answer in one sentence.
  var headline: String {
    if let aliveUntil {
      return "No data for \(group) at \(time): the agent was last known to be running at \(aliveUntil)."
    }
    guard let last = events.last(where: { $0.kind == .transition }), let state = last.transition?.to else {
      return "No data for \(group) at \(time): the journal does not reach back that far."
    }
    let reason = (last.transition?.reason).map { ": \($0)" } ?? ""
    let role = state == .master ? "master of" : state == .backup ? "standby of" : "in \(state) state in"
    return "At \(time), this node had been \(role) \(group) for \((time - last.time).readable)\(reason)."
  }
}

/// The answer, and what led there.
func pastText(_ past: PastStanding, on canvas: Canvas) -> String {
  canvas.paint(past.headline, .title) + "\n"
    + (past.events.isEmpty ? "" : "\n" + past.events.map { eventText($0, on: canvas) }.joined())
}
