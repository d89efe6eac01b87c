// Most records of a move arise between the release and the announcement, while no host serves. Formatting and writing
// them wakes two threads and the log's reader, which compete with the move on a host with few processors.

import Base
import Control
import Glibc
import System

/// Keeps a writer's thread from writing a record during the move that the record reports.
struct WriteDelay: Sendable {
  /// About twice as long as a move takes on a LAN.
  static let length: Duration = .milliseconds(3)

  /// A deadline, so that the delays of queued records do not add up.
  private let end: Instant

  /// Nil for a record that is written at once.
  init?(for record: EventRecord) {
    guard record.saysWhoServes else { return nil }
    end = BootClock.now + Self.length
  }

  func wait() {
    let rest: Duration = end - BootClock.now
    if rest > .zero { usleep(UInt32(clamping: rest.nanoseconds / 1_000 + 1)) }
  }
}
