// The wall clock is set now and then: by hand, or by NTP after a start without a battery. What was noted before has
// wrong times then, by as much as the clock was set.

import Base
import Control
import System

/// Notices that the wall clock was set, by a clock that never is.
struct WallClock {
  private var difference: Duration?

  /// Smaller differences are slewing, not a step.
  static let tolerance: Duration = .milliseconds(500)

  /// By how much the clock was set since the last call; nil when it was not.
  ///
  /// - Parameter boot: The time since the boot.
  mutating func step(_ now: Timestamp = .now, boot: Instant = BootClock.now) -> Duration? {
    let difference = Duration.milliseconds(now.milliseconds) - (boot - Instant(nanoseconds: 0))
    defer { self.difference = difference }
    guard let former = self.difference else { return nil }
    let step = difference - former
    return step > Self.tolerance || step < .zero - Self.tolerance ? step : nil
  }
}

/// Corrects the times of records from before a clock step, as far back as the agent's start.
struct ClockCorrection {
  /// The kinds of records that it must not miss.
  static let kinds: Set<EventKind> = [.clock, .start]

  private var error: Duration = .zero

  /// Corrects the records of one agent, oldest first. Some of them precede its `start` record.
  static func corrected(_ records: [EventRecord]) -> [EventRecord] {
    var correction = ClockCorrection()
    return records.reversed().map { (record: EventRecord) -> EventRecord in
      let error: Duration = correction.error
      defer { if record.kind == .start { correction.error = error } }
      return correction.correct(record)
    }.reversed()
  }

  /// Takes the record before the last one.
  mutating func correct(_ record: EventRecord) -> EventRecord {
    var corrected: EventRecord = record
    corrected.time = record.time + error
    switch record.kind {
    case .clock: error += record.clock?.step ?? .zero
    case .start: error = .zero
    default: break
    }
    return corrected
  }
}
