// Decides when a master asks for votes. A vote counts from when the request was sent, so each quorum lease loses one
// round trip to the voter, and the master has to ask that much earlier. Nothing here extends the validity of a vote.

import Base
import Settings

/// The durations for requesting votes, which derive from the lease and the round trip to the voters.
struct VoteTiming: Hashable, Sendable {
  let timing: Timing
  /// The configured time between two heartbeats.
  let interval: Duration
  /// The time between two heartbeats below which reporting on all groups would overload the hosts.
  let shortestInterval: Duration
  /// The longest recent round trip to a live node.
  let roundTrip: Duration
  /// The arbiter's response time, if the arbiter is asked only after a node has failed to answer.
  let arbiterLatency: Duration

  /// The longest time between two heartbeats of a master. It leaves a third of `window` for retries.
  var pace: Duration { min(interval, max(window.scaled(by: 2.0 / 3), shortestInterval)) }

  /// The longest pause before a vote request is repeated. The master does not wait for a distant voter's reply first,
  /// because the retry would then come too late.
  var longestPause: Duration { max(timing.challengeSpacing, slack / 4) }

  /// The arbiter is asked when this much is left of the quorum lease. More is left while the nodes answer in time.
  var arbiterReserve: Duration { arbiterLatency + slack.scaled(by: 2.0 / 3) }

  /// The maximum age of a vote that counts for a promotion: half a lease, or somewhat more than a round trip if that is
  /// longer. It is always less than the lease.
  var oldestVote: Duration {
    max(timing.heldLease / 2, timing.heldLease - window(after: roundTrip).scaled(by: 0.75))
  }

  /// Whether the voters are so far away that the next vote request may be due before the last one is answered.
  var isDistant: Bool { roundTrip * 2 > pace }

  /// Whether a node's vote may be too old for a promotion by the time it arrives.
  var isTooDistant: Bool { roundTrip > oldestVote }

  /// The time after a successful vote request within which the next must be sent, so that a node or else the arbiter
  /// answers before the quorum lease expires.
  private var window: Duration { window(after: roundTrip + arbiterLatency) }

  /// The part of `window` that remains for retries after the regular heartbeat.
  private var slack: Duration { max(window - pace, window / 3) }

  /// The lower bound keeps a master from flooding voters that are too far away in any case.
  private func window(after delay: Duration) -> Duration { max(timing.heldLease - delay, timing.interval / 2) }
}
