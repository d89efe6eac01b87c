// The intervals that nodes live by are not one: files differ while an operator edits them, and a reload takes a while
// to be heard of. All of them are announced intervals, which a timeout makes longer than the time between two
// heartbeats. A node that waits for a peer's lease to expire assumes the longest interval that the peer may have
// announced.

import Base
import Settings

/// This node's heartbeat interval, and the longest one that it must allow for on any node.
struct Intervals: Hashable, Codable, Sendable {
  var own: OwnInterval
  var adaptive = AdaptiveTimeout()
  /// What an earlier incarnation knew, while it matters.
  private(set) var former: Former?
  /// The interval that is kept for the next incarnation.
  var kept: Duration?

  /// What an earlier incarnation knew of the others' intervals.
  struct Former: Hashable, Codable, Sendable {
    /// The longest.
    let interval: Duration
    /// Until when a master that lived by it and died unheard may answer.
    let until: Instant
  }

  init(_ interval: Duration, kept: Duration?) { (own, self.kept) = (OwnInterval(interval), kept) }

  /// Reckons with a longer interval that an earlier incarnation knew of.
  mutating func start(_ interval: Duration, at now: Instant) {
    own = OwnInterval(interval)
    adaptive.excuseStalls(after: now)
    guard let kept, kept > interval, ClusterSettings.intervalRange.contains(kept) else { return }
    former = Former(interval: kept, until: now + Timing(interval: kept).detectionTime())
  }
}
