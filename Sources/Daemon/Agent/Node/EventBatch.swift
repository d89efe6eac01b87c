// Merges the same event for many groups into one journal entry with a count, within one turn or across turns in quick
// succession, as when the kernel answers for one group after another.

import Election
import NIOCore

/// Collects events, and logs them together after the current event loop task. Used on the heartbeat loop only.
final class EventBatch {
  private let note: ([Event]) -> Void
  private var events: [Event] = []
  /// How many batches have followed each other without a pause, and when the last one was due.
  private var row = (count: 0, end: NIODeadline.distantPast)

  /// After this many batches in quick succession, events are collected for longer. A few groups never cause so many.
  static let longRow = 16
  /// The gap that ends a run of batches, and also how long events are collected during a long run.
  static let pause = TimeAmount.milliseconds(20)

  init(_ note: @escaping ([Event]) -> Void) { self.note = note }

  func add(_ event: Event, on eventLoop: any EventLoop) {
    events.append(event)
    guard events.count == 1 else { return }
    let now = eventLoop.now
    row = (now < row.end + Self.pause ? row.count + 1 : 1, now)
    let bound = NIOLoopBound(self, eventLoop: eventLoop)
    guard row.count > Self.longRow else { return bound.execute { $0.flush() } }
    row.end = now + Self.pause
    eventLoop.scheduleTask(deadline: row.end) { bound.value.flush() }
  }

  /// Writes the collected events to the journal immediately.
  func flush() {
    if !events.isEmpty { note(events) }
    events = []
  }
}
