// The intervals that nodes live by are not one: files differ while an operator edits them, and a reload takes a while
// to be heard of. All of them are announced intervals, which a timeout makes longer than the time between two
// heartbeats. A node that waits for a peer's lease to expire assumes the longest interval that the peer may have
// announced.

import Base
import Settings

/// What a node knows of intervals beside its own.
struct Intervals: Hashable, Codable, Sendable {
  /// The change of the own interval that is under way; nil when there is none.
  var change: IntervalChange?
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

  init(kept: Duration?) { self.kept = kept }

  /// Reckons with a longer interval that an earlier incarnation knew of.
  mutating func start(_ own: Duration, at now: Instant) {
    guard let kept, kept > own, ClusterSettings.intervalRange.contains(kept) else { return }
    former = Former(interval: kept, until: now + Timing(interval: kept).detectionTime())
  }
}

/// A change of the heartbeat interval. Peers judge a node by the interval that they have heard of, and its lease may
/// still be the longer one, or they may not have heard of the longer one yet. So for a while the node says the longer
/// one and lives by the shorter one.
struct IntervalChange: Hashable, Codable, Sendable {
  /// The interval that the node uses and advertises.
  let shortest: Duration
  let longest: Duration
  /// The end: the lease of the longer one has run out by then, and so many heartbeats that say it do not get lost
  /// unless there is a partition.
  let until: Instant

  init(from former: IntervalChange?, _ old: Duration, to new: Duration, at now: Instant) {
    shortest = min(former?.shortest ?? old, new)
    longest = max(former?.longest ?? old, new)
    until = now + max(longest * 2, shortest * 8)
  }
}

extension Node {
  /// The longest interval by which this node, or one whose lease may still run, is known to live.
  func longestInterval(at now: Instant) -> Duration {
    var longest = schedule.intervals.change?.longest ?? settings.timing.interval
    if let former = schedule.intervals.former, now < former.until { longest = max(longest, former.interval) }
    for session in sessions where session.isAlive { longest = max(longest, session.timing.interval) }
    return longest
  }

  /// Keeps that interval for the next incarnation when it has changed: a peer may die unheard while this agent is away.
  mutating func keepInterval(_ turn: inout Turn) {
    let longest = longestInterval(at: turn.now)
    guard longest != schedule.intervals.kept else { return }
    schedule.intervals.kept = longest
    turn.outbox.effects.append(.keepInterval(longest))
  }
}
