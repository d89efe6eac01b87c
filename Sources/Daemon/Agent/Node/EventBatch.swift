// Merges the same event for many groups into one journal entry with a count, within one turn or across turns in quick
// succession, as when the kernel answers for one group after another.

import Election
import NIOCore

/// The events of a turn, which are noted when it is over. Used on the heartbeat loop only.
final class EventBatch {
  private let note: ([Event]) -> Void
  private var events: [Event] = []
  /// How many batches have followed each other without a pause, and when the last one was due.
  private var row = (count: 0, end: NIODeadline.distantPast)

  /// A few groups do not have so many turns in a row.
  static let longRow = 16
  /// What ends a row, and for how long the events of a long one are collected.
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

  /// Notes them now.
  func flush() {
    if !events.isEmpty { note(events) }
    events = []
  }
}
