// Peers derive a node's lease from the interval that they have heard it announce. So a lease grows only after they have
// heard of the longer interval, and the announced one shrinks only after the longer lease has run out.

import Base

/// The interval that a node announces, and the one from which its lease follows, which is never longer.
struct OwnInterval: Hashable, Codable, Sendable {
  private(set) var announced: Duration
  private(set) var leased: Duration
  /// Heartbeats with this time or a later one announce at least `announced`.
  private var raisedAt = Instant(nanoseconds: 0)
  /// When the last longer lease has run out.
  private var lowersAt = Instant(nanoseconds: 0)

  init(_ interval: Duration) { (announced, leased) = (interval, interval) }

  /// So many heartbeats are not all lost unless there is a partition.
  private var changeTime: Duration { max(announced * 2, leased * 8) }

  /// Takes the next step towards an interval.
  ///
  /// - Parameters:
  ///   - configured: The lease grows up to this one even if a peer does not answer, as the operator has asked for it.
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
