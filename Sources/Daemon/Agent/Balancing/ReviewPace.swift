// Reading the kernel's IPVS table shares a thread with the VIPs. If a review took longer than the time between two,
// they would queue up without bound, and a reload or a takeover would wait behind them.

import Base

/// When the kernel's services are compared with the wanted ones again.
struct ReviewPace: Sendable {
  private var next: Instant?

  /// Somewhat less than the interval of `BalancingService`.
  private static let interval: Duration = .milliseconds(450)
  /// A review that seems long because the host stalled must not put off the next one for long.
  private static let longestPause: Duration = .seconds(5)

  func isDue(at now: Instant) -> Bool { now >= next ?? now }

  /// Leaves the thread four fifths of its time.
  mutating func reviewed(from start: Instant, to end: Instant) {
    next = max(start + Self.interval, end + min((end - start) * 4, Self.longestPause))
  }
}
