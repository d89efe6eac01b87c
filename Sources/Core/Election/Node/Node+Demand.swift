// Votes on demand. A node that serves nothing has a vote at most, and while the others are a majority without it that
// vote is not needed: then a heartbeat every two seconds is enough to know that it is there. A request that a majority
// has not answered in time goes to all, and so to this node too, within a few milliseconds. So a witness may be far
// away, and vote for many clusters.

import Base
import Heartbeats
import Settings

extension Node {
  /// Whether this node serves nothing and hears everybody, so that its heartbeats may be rare.
  private var isIdle: Bool { settingsIndex.servesNothing && !lease.isRunning && sessions.allSatisfy(\.isTwoWay) }

  /// The longest time between two of this node's heartbeats that its peers reckon with.
  var rhythm: Duration { max(leaseTiming.interval, isIdle ? Timing.demandInterval : .zero) }

  /// The time between two of its regular heartbeats. With a timeout, that is shorter.
  var pace: Duration { max(sendingInterval, isIdle ? Timing.demandInterval : .zero) }

  /// The configured time between two heartbeats, or the shorter one while a reload changes it.
  var sendingInterval: Duration { min(settings.interval, timing.interval) }

  /// Whether a peer can do without the regular heartbeat that is due: it gets another one in time.
  func isLeftAlone(_ session: PeerSession, at now: Instant) -> Bool {
    guard session.isOnDemand, session.isTwoWay, !session.isChallenged(at: now), schedule.repeats == 0,
      let spokenAt = session.spokenAt, now + pace <= spokenAt + Timing.demandInterval
    else { return false }
    return !awaitsEchoes && (!counters.contains(.needsGrants) || !needsVote(of: session))
  }

  /// Whether a master needs a voter's answer to each heartbeat: not where those that are heard anyway are a majority
  /// without it.
  func needsVote(of session: PeerSession) -> Bool {
    !session.isOnDemand || sessions.count { !$0.isOnDemand && $0.isTwoWay } + 1 < settings.majority
  }
}
