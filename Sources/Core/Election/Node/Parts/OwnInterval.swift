// Peers derive a node's lease from the interval that the node announces. So the lease grows only after the peers have
// heard the longer interval, and the announced interval shrinks only after the longer lease has expired.

import Base

/// The heartbeat interval that a node announces, and the interval from which it computes its lease, which is never
/// longer.
struct OwnInterval: Hashable, Codable, Sendable {
  private(set) var announced: Duration
  private(set) var leased: Duration
  /// Heartbeats with this time or a later one announce at least `announced`.
  private var raisedAt = Instant(nanoseconds: 0)
  /// The earliest time at which the announced interval may shrink, because the last longer lease has expired by then.
  private var lowersAt = Instant(nanoseconds: 0)

  init(_ interval: Duration) { (announced, leased) = (interval, interval) }

  /// How long peers are given to learn of a new interval. Only a partition loses all heartbeats for this long.
  private var changeTime: Duration { max(announced * 2, leased * 8) }

  /// Moves the announced and the leased interval towards `target`, as far as is safe at this time.
  ///
  /// - Parameters:
  ///   - configured: The lease grows up to this interval even if a peer does not answer, as the operator has asked for
  ///     it.
  ///   - acknowledged: The time of the newest heartbeat that all peers have echoed.
  ///   - now: No earlier than the time of any heartbeat so far.
  mutating func follow(_ target: Duration, configured: Duration, acknowledged: Instant?, at now: Instant) {
    if target > announced { (announced, raisedAt) = (target, now + .nanoseconds(1)) }
    if target < leased {
      leased = target
      lowersAt = now + changeTime
    } else if let acknowledged, acknowledged >= raisedAt {
      leased = target
    } else if now >= raisedAt + changeTime {
      leased = max(leased, configured)
    }
    if now >= lowersAt { announced = target }
  }
}
