// The wall clock may be stepped by hand, or by NTP after a boot without a battery. The times of earlier records are
// then wrong by the size of the step.

import Base
import Control
import System

/// Detects steps of the wall clock by comparing it with the boot clock.
struct WallClock {
  private var difference: Duration?

  /// Smaller differences are slewing, not a step.
  static let tolerance: Duration = .milliseconds(500)

  /// Returns the size of the step since the last call, or nil if there was none.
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
  /// The kinds of records that the correction needs to see.
  static let kinds: Set<EventKind> = [.clock, .start]

  /// The correction for the time of the next record.
  private(set) var error: Duration = .zero

  /// Corrects the records of one agent, oldest first. Some of them precede its `start` record.
  static func corrected(_ records: [EventRecord]) -> [EventRecord] {
    var correction = ClockCorrection()
    return records.reversed().map { (record: EventRecord) -> EventRecord in
      let error: Duration = correction.error
      defer { if record.kind == .start { correction.error = error } }
      return correction.correct(record)
    }.reversed()
  }

  /// Corrects one record. Records must be passed newest first.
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
