// Groups that share a probe differ in their VIPs, and in the extra attempts that they ask for.

import Health
import NIOCore

/// One group's part of a `ScheduledProbe`. Confined to one event loop.
final class ProbeSubscriber {
  let key: ProbeKey
  var history = ProbeHistory()
  /// Counts the equal results in a row, for `fast-interval`.
  var timing: ProbeSchedule
  /// Whether attempts fail once there has long been no prober.
  var isStrict: Bool = false
  /// Finds out whether the service is full. Nil if the probe cannot tell.
  var fullness: FullnessWatch? { didSet { oldValue?.stop() } }
  /// When it needs an attempt outside the schedule.
  var extraAt: NIODeadline = .distantFuture
  /// Whether the attempt that is under way counts for it.
  var awaitsResult: Bool = false
  /// The start of its latest attempt that has ended, or the time of an unscheduled result.
  var latestAttempt: NIODeadline = .distantPast

  init(_ key: ProbeKey, timing: ProbeSchedule) {
    self.key = key
    self.timing = timing
  }
}
