// Reading a large kernel table takes long, so the pause after a reading grows with its length.

import Base

/// Decides when a table of the kernel is read again.
struct ReviewPace: Sendable {
  private let interval: Duration
  private let pauseFactor: Int
  /// Caps the pause after a review, which may only have seemed slow because the host stalled.
  private let longestPause: Duration
  private var next: Instant?

  /// The IPVS table shares a thread with the VIPs, and gets a fifth of its time, so that no reload or takeover waits
  /// behind a queue of reviews. The interval is somewhat less than that of `BalancingService`.
  static let services = ReviewPace(interval: .milliseconds(450), pauseFactor: 4, longestPause: .seconds(5))
  /// The kernel lists all routes, which may be a full BGP table.
  static let routes = ReviewPace(interval: .seconds(5), pauseFactor: 50, longestPause: .seconds(30))

  func isDue(at now: Instant) -> Bool { now >= next ?? now }

  mutating func reviewed(from start: Instant, to end: Instant) {
    next = max(start + interval, end + min((end - start) * pauseFactor, longestPause))
  }
}
