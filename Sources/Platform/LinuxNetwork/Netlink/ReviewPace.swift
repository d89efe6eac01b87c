// Reading a large kernel table takes long, so the pause after a reading grows with its length.

import Base

/// Decides when a table of the kernel is read again.
package struct ReviewPace: Sendable {
  package let interval: Duration
  private let pauseFactor: Int
  /// Caps the pause after a review, which may only have seemed slow because the host stalled.
  private let longestPause: Duration
  private var next: Instant?

  /// The IPVS table shares a thread with the VIPs, and gets a fifth of its time, so that no reload or takeover waits
  /// behind a queue of reviews. The interval is somewhat less than that of `BalancingService`.
  package static let services = Self(interval: .milliseconds(450), pauseFactor: 4, longestPause: .seconds(5))
  /// The kernel lists all routes, which may be a full BGP table.
  package static let routers = Self(interval: .seconds(5), pauseFactor: 50, longestPause: .seconds(30))
  /// The groups' routes may be in such a table too. Their cap is higher, because a takeover waits for this reading.
  package static let routes = Self(interval: .zero, pauseFactor: 50, longestPause: .seconds(120))
  /// Any change of the ruleset calls for a review of the gate, and other programs may make many.
  package static let gate = Self(interval: .zero, pauseFactor: 50, longestPause: .seconds(10))
  /// These reviews also renew a drain's tables, so the cap must stay well below their lifetime.
  package static let forwarding = Self(interval: .milliseconds(100), pauseFactor: 10, longestPause: .seconds(5))

  package func isDue(at now: Instant) -> Bool { now >= next ?? now }

  /// Returns the time from the end of a review that took `cost` to the next one.
  package func pause(after cost: Duration) -> Duration { max(interval - cost, min(cost * pauseFactor, longestPause)) }

  package mutating func reviewed(from start: Instant, to end: Instant) { next = end + pause(after: end - start) }
}
