// A group's timers. They have names, to show which one fired when a group is late or wakes too often.

import Base

package enum Alarm: Hashable, Codable, Sendable {
  // While it listens.
  case cleaningRetry, listening, contact
  // As a backup.
  case catchUp, rankDelay, reports, damping, timeout, ping
  // By VRRP.
  case masterDown, advertisement
  // Before joining an anycast group.
  case servers
  // Before a promotion.
  case promotionHook, promotionPause
  // As master.
  case announcement, repair, removalRetry, kernel, oneWayRival, successorPause, masterHook, session, recheck
  // Before the AS path is prepended.
  case plainPath
  // While a failure does not count yet.
  case reprieve
  // In a fault.
  case addressPause, foreignOwner
  // In a handover.
  case phaseRepeat, phaseDeadline, withdrawal, releaseHook
  // In a drain.
  case drain, connectionCount, forwarding, routes
  // After a provisional takeover.
  case rideThrough
  // In a group that follows a primary.
  case primaries, rolePolling, refusal
  // For an operator.
  case request, pendingMove
  // As a voter.
  case vote
  // Behind many other groups.
  case slot, turn
  // For the journal.
  case vacancy
}

/// The earliest moment that a group waits for, and why.
package struct Alarms: Hashable, Codable, Sendable {
  /// The earliest one; nil when the group waits for nothing but news.
  package private(set) var next: Ring?

  /// One alarm and its time.
  package struct Ring: Hashable, Codable, Sendable {
    package let alarm: Alarm
    package let at: Instant
  }

  /// Sets an alarm. Only the earliest is kept: once it has rung, all conditions are looked at again.
  mutating func set(_ alarm: Alarm, at instant: Instant) {
    if let next, next.at <= instant { return }
    next = Ring(alarm: alarm, at: instant)
  }

}
