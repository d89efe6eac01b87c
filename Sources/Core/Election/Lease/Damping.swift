// A node that loses its lease again and again, because its agent or its kernel is late, serves badly: each time that it
// gets a group back, the VIPs are down until the next node has noticed. So it asks for none back before it has been in
// time for a while, longer with each loss (RFC 2439 calls it damping). It still takes a group that has no master, or
// that an operator gives it.

import Base

/// The leases that a node has lost by being late.
package struct Damping: Hashable, Codable, Sendable {
  /// Consecutive lease losses.
  package private(set) var losses = 0
  private var latest: Instant?

  /// How long the node has to be in time, on end, before it asks for a group: the first loss costs nothing, and each
  /// further one of a row doubles it.
  package var time: Duration {
    guard losses > 1 else { return .zero }
    return Self.first.doubled(losses - 2, atMost: Self.longest)
  }

  /// Whether the node has been in time for as long as its losses cost.
  func isPaid(at now: Instant) -> Bool { latest.map { now - $0 >= time } ?? true }

  /// Records a lease loss. The count restarts after a quiet period.
  mutating func note(at now: Instant) {
    if let latest, now - latest >= time + Self.longest { losses = 0 }
    losses += 1
    latest = now
  }

  /// The delay after the second consecutive loss.
  package static let first = Duration.seconds(5)
  /// The most that any costs, and how long the time in which it is paid for has to be exceeded to end the row.
  package static let longest = Duration.seconds(300)
}
