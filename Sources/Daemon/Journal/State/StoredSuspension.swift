// A suspended manual handover is timed by the boot clock, which cannot be set. Only after a reboot does the wall clock count.

import Base
import Control
import Election

/// A `SuspendedHandover` in the state file.
struct StoredSuspension: Codable, Equatable {
  var handover: OwnerRecord.ManualHandover
  var wasHandoverOnly: Bool
  /// When the node stopped, by the clock of the boot `hostBoot` and by the wall clock.
  var since: Instant
  var hostBoot: String
  var time: Timestamp

  /// Any longer absence counts as this one, so that no date in the file overflows a clock.
  private static let longestAbsence: Duration = .seconds(365 * 86_400)

  init(_ suspended: OwnerRecord.SuspendedHandover, at now: Instant) {
    (handover, wasHandoverOnly, since) = (suspended.handover, suspended.wasHandoverOnly, suspended.since)
    hostBoot = AliveMark.presentBoot
    time = Timestamp.now + (suspended.since - now)
  }

  /// - Parameter now: The present moment by the boot clock.
  func suspended(at now: Instant) -> OwnerRecord.SuspendedHandover {
    var start: Instant = min(since, now)
    if hostBoot != AliveMark.presentBoot {
      // A wall clock that is behind cannot move the stop into this boot.
      let uptime: Duration = now - Instant(nanoseconds: 0)
      start = now - max(min(Timestamp.now - time, Self.longestAbsence), uptime)
    }
    return OwnerRecord.SuspendedHandover(handover: handover, since: start, wasHandoverOnly: wasHandoverOnly)
  }
}
