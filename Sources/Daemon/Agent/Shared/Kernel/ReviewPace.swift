// Reading the kernel's IPVS table shares a thread with the VIPs. If a review took longer than the time between two,
// they would queue up without bound, and a reload or a takeover would wait behind them.

import Base

/// Decides when the kernel's IPVS table is next compared with the desired one.
struct ReviewPace: Sendable {
  private var next: Instant?

  /// Somewhat less than the interval of `BalancingService`.
  private static let interval: Duration = .milliseconds(450)
  /// Caps the pause after a review, which may only have seemed slow because the host stalled.
  private static let longestPause: Duration = .seconds(5)

  func isDue(at now: Instant) -> Bool { now >= next ?? now }

  /// Schedules the next review so that reviews take at most a fifth of the kernel thread's time.
  mutating func reviewed(from start: Instant, to end: Instant) {
    next = max(start + Self.interval, end + min((end - start) * 4, Self.longestPause))
  }
}
