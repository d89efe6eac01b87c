// Votes on demand. A node that serves no group, such as a witness, only votes. While the other nodes form a majority
// without it, one heartbeat every two seconds is enough to show that it is alive. A vote request that no majority has
// answered in time goes to all nodes, including the witness, within a few milliseconds. So a witness may be far away,
// and may vote for many clusters.

import Base
import Heartbeats
import Settings

extension Node {
  /// Whether this node serves no group and has two-way contact with all peers, so that it may send heartbeats rarely.
  private var isIdle: Bool { settingsIndex.servesNothing && !lease.isRunning && sessions.allSatisfy(\.isTwoWay) }

  /// The longest time between two of this node's heartbeats that its peers allow for.
  var rhythm: Duration { max(leaseTiming.interval, isIdle ? Timing.demandInterval : .zero) }

  /// The actual time between this node's regular heartbeats. With a longer timeout, it is shorter than `rhythm`.
  var pace: Duration { max(sendingInterval, isIdle ? Timing.demandInterval : .zero) }

  /// The configured time between two heartbeats, or the shorter one while a reload changes it.
  var sendingInterval: Duration { min(settings.interval, timing.interval) }

  /// Whether the due heartbeat to a rarely contacted peer, such as a witness, can be skipped because the next is early
  /// enough.
  func maySkipHeartbeat(_ session: PeerSession, at now: Instant) -> Bool {
    guard session.isOnDemand, session.isTwoWay, !session.isChallenged(at: now), schedule.repeats == 0,
      let spokenAt = session.spokenAt, now + pace <= spokenAt + Timing.demandInterval
    else { return false }
    return !awaitsEchoes && (!counters.contains(.needsGrants) || !needsVote(of: session))
  }

  /// Whether a master needs this voter to answer every heartbeat. A witness need not answer while the nodes that
  /// exchange frequent heartbeats form a majority without it.
  func needsVote(of session: PeerSession) -> Bool {
    !session.isOnDemand || sessions.count { !$0.isOnDemand && $0.isTwoWay } + 1 < settings.majority
  }
}
