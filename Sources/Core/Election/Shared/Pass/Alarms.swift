// A group's timers. They have names, to show which one fired when a group is late or wakes too often.

import Base

package enum Alarm: Hashable, Codable, Sendable {
  // Timers of the `init` state.
  case cleaningRetry, listening, contact
  // Timers of a backup.
  case catchUp, rankDelay, reports, damping, timeout, ping
  // Timers of the VRRP election.
  case masterDown, advertisement
  // The wait for verdicts on the real servers before this node joins an anycast group.
  case servers
  // The timeout of `before-promote`, and the backoff after it has refused.
  case promotionHook, promotionPause
  // Timers of a master.
  case announcement, repair, removalRetry, kernel, oneWayRival, unsupportedRival, successorPause, masterHook, session,
    recheck
  // The delay before a new master prepends its BGP AS path.
  case plainPath
  // The grace period in which a probe's failure does not count yet.
  case reprieve
  // Timers of the `fault` state.
  case addressPause, foreignOwner
  // Timers of a handover.
  case phaseRepeat, phaseDeadline, withdrawal, releaseHook
  // Timers of a drain.
  case drain, connectionCount, forwarding, routes
  // The time at which a provisional takeover becomes final.
  case rideThrough
  // Timers of a group that follows a primary database.
  case primaries, rolePolling, refusal
  // The timeout of an operator's request, and the delay before the warning that a move needs the operator.
  case request, pendingMove
  // The waits for giving or requesting quorum votes.
  case vote
  // The waits that let other groups go first when many groups are busy at once.
  case slot, turn
  // The delay before a group without a master is logged as vacant.
  case vacancy
}

/// The earliest time at which a group must be evaluated again, and the timer that asks for it.
package struct Alarms: Hashable, Codable, Sendable {
  /// The earliest alarm, or nil if the group waits only for inputs.
  package private(set) var next: Ring?

  package struct Ring: Hashable, Codable, Sendable {
    package let alarm: Alarm
    package let at: Instant
  }

  /// Sets an alarm. Only the earliest is kept, because the evaluation that it triggers sets all others again.
  mutating func set(_ alarm: Alarm, at instant: Instant) {
    if let next, next.at <= instant { return }
    next = Ring(alarm: alarm, at: instant)
  }

}
