// What happens to many groups in one turn is one entry of the journal, with their number.

import Election
import NIOCore

/// The events of a turn, which are noted when it is over. Used on the heartbeat loop only.
final class EventBatch {
  private let journal: JournalService
  private var events: [Event] = []

  init(_ journal: JournalService) { self.journal = journal }

  func add(_ event: Event, on eventLoop: any EventLoop) {
    events.append(event)
    if events.count == 1 { NIOLoopBound(self, eventLoop: eventLoop).execute { $0.flush() } }
  }

  /// Notes them now.
  func flush() {
    if !events.isEmpty { journal.note(events) }
    events = []
  }
}
