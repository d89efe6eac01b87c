// Failure detection. A silent peer becomes suspect and is challenged. It is declared dead after enough unanswered
// challenges, and never before its lease has expired (Docs/Design/Detection.md).

import Base
import Settings

extension PeerSession {
  package struct Suspicion: Hashable, Codable, Sendable {
    package var lastHeard: Instant
    package var since: Instant
    package var challengesSent: Int
    /// When enough challenges had been sent to declare the peer dead; nil until then.
    package var enoughSince: Instant?
    package var nextChallenge: Instant
    /// The peer is not declared dead before this time, because its lease may still run, or this agent has only just
    /// begun to listen.
    package var earliestVerdict: Instant
    /// Whether declaring the peer dead was postponed by one more challenge, because this agent was late at that moment.
    package var wasPutOff = false
    /// How often stalls of this agent have restarted the challenges.
    var restarts: Int = 0
  }

  /// Whether the peer is held to be alive: heard, and not declared dead.
  package var isAlive: Bool {
    switch liveness {
    case .alive, .suspect: true
    case .unheard, .dead: false
    }
  }

  /// Whether the peer is being challenged.
  package var isSuspect: Bool { if case .suspect = liveness { true } else { false } }

  /// When the peer was last heard; nil for never in this incarnation of the agent.
  package var lastHeard: Instant? {
    switch liveness {
    case .unheard: nil
    case .alive(let lastHeard), .dead(let lastHeard, _, _): lastHeard
    case .suspect(let suspicion): suspicion.lastHeard
    }
  }

  /// Whether each side hears the other.
  package var isTwoWay: Bool { isAlive && report?.flags.contains(.hearsReceiver) == true }

  /// Whether the peer has sent its shutdown notice.
  package var hasLeft: Bool {
    if case .dead(_, _, .shutdownNotice) = liveness { true } else { false }
  }

  /// Handles a shutdown notice: the peer is dead at once.
  package mutating func left(at now: Instant) {
    guard let lastHeard else { return }
    liveness = .dead(lastHeard: lastHeard, since: now, .shutdownNotice)
  }

  // MARK: Detection time

  /// The worst recent round trip over the paths that are in use.
  package var worstRoundTrip: Duration { paths.map(\.worstRoundTrip).max() ?? .zero }

  /// The chance that one round of challenges over all paths stays unanswered by a live peer. A path that has been
  /// silent while another was not is left out, since its statistics are stale.
  package var challengeFailure: Double {
    let lastHeard = paths.compactMap(\.lastHeard).max()
    return paths.reduce(1) { chance, path in
      guard let lastHeard, let heard = path.lastHeard, lastHeard - heard <= suspectAfter * 2 else {
        return chance
      }
      return chance * path.challengeFailure
    }
  }

  /// The time from the peer's last heartbeat until it is declared dead, given the paths' measured loss and round trips.
  package var detectionTime: Duration {
    timing.detectionTime(roundTrip: worstRoundTrip, failure: challengeFailure) + (suspectAfter - timing.suspectAfter)
  }

  /// The time between two regular heartbeats of the peer.
  var rhythm: Duration { isOnDemand ? max(timing.interval, Timing.demandInterval) : timing.interval }

  /// Silence on every path for this long makes the peer suspect.
  package var suspectAfter: Duration { Timing(interval: rhythm).suspectAfter }

  // MARK: Judging

  /// When the peer becomes suspect or is challenged next; nil if the peer is dead or was never heard.
  package var nextDeadline: Instant? {
    switch liveness {
    case .unheard, .dead: nil
    case .alive(let lastHeard): lastHeard + suspectAfter
    case .suspect(let suspicion): suspicion.nextChallenge
    }
  }

  /// The action that a peer's silence calls for.
  package enum Judgement: Hashable, Sendable {
    case none
    /// Send a challenge on every path.
    case challenge
    case dead(silence: Duration, challenges: Int)
  }

  /// Advances failure detection to `now`, and returns whether to challenge the peer or to treat it as dead.
  ///
  /// - Parameter wakeUp: When this agent's last stall ended. A suspended host may have missed heartbeats that renewed
  ///   the peer's lease.
  package mutating func judge(at now: Instant, awakeSince wakeUp: Instant? = nil) -> Judgement {
    switch liveness {
    case .unheard, .dead:
      return .none
    case .alive(let lastHeard):
      guard now - lastHeard >= suspectAfter else { return .none }
      let next = now + timing.challengeSpacing
      let start: Instant = max(now - timing.suspectAfter, wakeUp ?? lastHeard)
      liveness = .suspect(
        Suspicion(
          lastHeard: lastHeard,
          since: now,
          challengesSent: 1,
          enoughSince: nil,
          nextChallenge: next,
          // The wait counts from when the silence is noticed, because time in which this agent was stalled proves
          // nothing. A peer with rare heartbeats is challenged for as long as any other, because its latency may have
          // grown meanwhile.
          earliestVerdict: start + timing.leaseRunsOut
        )
      )
      return .challenge
    case .suspect(var suspicion):
      guard now >= suspicion.nextChallenge else { return .none }
      let silence = now - suspicion.lastHeard
      if let enough = suspicion.enoughSince, now - enough >= timing.answerTime(roundTrip: worstRoundTrip),
        now >= suspicion.earliestVerdict
      {
        // If this agent is late, an answer may be waiting unread.
        if !suspicion.wasPutOff, now - suspicion.nextChallenge > max(timing.challengeSpacing, .milliseconds(2)) {
          suspicion.wasPutOff = true
          suspicion.challengesSent += 1
          suspicion.nextChallenge = now + timing.challengeSpacing
          liveness = .suspect(suspicion)
          return .challenge
        }
        let death = Death.silence(challenges: suspicion.challengesSent)
        liveness = .dead(lastHeard: suspicion.lastHeard, since: now, death)
        return .dead(silence: silence, challenges: suspicion.challengesSent)
      }
      suspicion.challengesSent += 1
      suspicion.nextChallenge = now + timing.challengeSpacing(failure: challengeFailure)
      if suspicion.enoughSince == nil,
        suspicion.challengesSent >= Timing.challengesNeeded(failure: challengeFailure)
      {
        suspicion.enoughSince = now
      }
      // Once enough challenges are sent, only the peer's lease delays the decision, so the timer must fire when it
      // ends.
      if suspicion.enoughSince != nil, now < suspicion.earliestVerdict {
        suspicion.nextChallenge = min(suspicion.nextChallenge, suspicion.earliestVerdict)
      }
      liveness = .suspect(suspicion)
      return .challenge
    }
  }

  /// Restarts the suspicion of a silent peer after this agent was late, so that the agent's own stall cannot get the
  /// peer declared dead. All challenges are repeated, and the wait for the peer's lease starts over.
  package mutating func restartSuspicion(at now: Instant) {
    switch liveness {
    case .alive(let lastHeard) where now - lastHeard >= suspectAfter:
      liveness = .suspect(
        Suspicion(
          lastHeard: lastHeard,
          since: now,
          challengesSent: 0,
          enoughSince: nil,
          nextChallenge: now,
          earliestVerdict: now + timing.leaseRunsOut,
          restarts: 1
        )
      )
    case .suspect(var suspicion):
      suspicion.nextChallenge = now
      if suspicion.restarts < Timing.mostRestarts {
        suspicion.restarts += 1
        suspicion.challengesSent = 0
        suspicion.enoughSince = nil
        suspicion.earliestVerdict = now + timing.leaseRunsOut
      } else {
        // Answers may be unread or have been lost in the stall, so one more challenge must go unanswered.
        let answerDue: Instant = now + timing.answerTime(roundTrip: usualRoundTrip ?? .zero)
        let end: Instant = min(answerDue, suspicion.since + Timing.stallGrace)
        suspicion.earliestVerdict = max(suspicion.earliestVerdict, end, now + Timing.catchUp)
      }
      liveness = .suspect(suspicion)
    case .alive, .unheard, .dead:
      break
    }
  }

  package var longestRoundTrip: Duration { paths.reduce(.zero) { max($0, $1.longestRoundTrip) } }

  /// The round trip of the fastest path that is in use, without outliers; nil before one was measured.
  package var usualRoundTrip: Duration? {
    paths.compactMap { path in
      guard let heard = path.lastHeard, let lastHeard, lastHeard - heard <= suspectAfter else { return nil }
      return path.roundTrip.map { min($0, path.longestRoundTrip) }
    }.min()
  }
}
