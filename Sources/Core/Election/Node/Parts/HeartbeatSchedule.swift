// When a node sends heartbeats: at every interval, and early after a change, since any one datagram may get lost.

import Base

struct HeartbeatSchedule: Hashable, Codable, Sendable {
  /// When the next heartbeat is due; nil before the start.
  var next: Instant?
  /// Nothing is said yet: an earlier incarnation may have left addresses here.
  var isMute = false
  /// Until when heartbeats come faster, so that a starting node is heard in spite of loss.
  var fastUntil: Instant?
  /// How many of the next heartbeats come early, to repeat a change that was just sent.
  var repeats = 0
  /// The time that the last report on groups names.
  private var reportedAt = Instant(nanoseconds: 0)
  /// Whether a group has changed since.
  var isOutdated = false
  /// The intervals that this node and the others live by.
  var intervals: Intervals

  init(_ interval: Duration, kept: Duration?) { intervals = Intervals(interval, kept: kept) }

  /// A report on groups is about to be sent. One after a change names a later time than one before it, even in the same
  /// turn: that is all that tells a peer which is which, when they come by different paths.
  mutating func report(at now: Instant) {
    reportedAt = max(now, isOutdated ? reportedAt + .nanoseconds(1) : reportedAt)
    isOutdated = false
  }

  /// The time that a heartbeat names.
  func stamp(at now: Instant) -> Instant { max(now, reportedAt) }

  mutating func start(listeningFor span: Duration, at now: Instant) {
    isMute = true
    next = now + span
    fastUntil = now + span * 3
  }
}
