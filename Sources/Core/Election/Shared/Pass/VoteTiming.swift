// When votes are asked for. A vote counts from when its question was sent, so a voter's round trip is lost from every
// quorum lease, and the master has to ask that much earlier. Nothing here makes a vote count for longer.

import Base
import Settings

/// The time spans that follow from a lease and the distance of the voters.
struct VoteTiming: Hashable, Sendable {
  let timing: Timing
  /// The configured time between two heartbeats.
  let interval: Duration
  /// The time between two heartbeats below which reporting on all groups would overload the hosts.
  let shortestInterval: Duration
  /// The longest recent round trip to a live node.
  let roundTrip: Duration
  /// How long the arbiter takes to answer, where it is asked only after a node has failed to.
  let arbiterLatency: Duration

  /// The longest time between two heartbeats of a master. It leaves a third of the window for asking again.
  var pace: Duration { min(interval, max(window.scaled(by: 2.0 / 3), shortestInterval)) }

  /// The longest pause before a question is repeated. A distant voter's answer is not waited for: the next would come
  /// too late.
  var longestPause: Duration { max(timing.challengeSpacing, slack / 4) }

  /// The arbiter is asked when this much is left of the quorum lease. More is left while the nodes answer in time.
  var arbiterReserve: Duration { arbiterLatency + slack.scaled(by: 2.0 / 3) }

  /// How old a vote may be at a promotion: half a lease, or a good round trip, and always less than the lease that it
  /// is given for.
  var oldestVote: Duration {
    max(timing.heldLease / 2, timing.heldLease - window(after: roundTrip).scaled(by: 0.75))
  }

  /// Whether a round trip is so long that the next question may be due before the last one is answered.
  var isDistant: Bool { roundTrip * 2 > pace }

  /// For how long after an answered question the next can be sent, so that a node or else the arbiter answers within
  /// the lease.
  private var window: Duration { window(after: roundTrip + arbiterLatency) }

  /// What a heartbeat leaves of the window.
  private var slack: Duration { max(window - pace, window / 3) }

  /// The lower bound keeps a master from flooding voters that are too far away in any case.
  private func window(after delay: Duration) -> Duration { max(timing.heldLease - delay, timing.interval / 2) }
}
