// How long a peer must be silent before it is declared dead. Docs/Design/Detection.md explains the formulas.
//
// Packet loss also causes silence, so a silent peer is only suspected. It is sent challenges, which a live agent must
// answer at once. It is declared dead when the chance that the measured loss explains all missing answers is below
// 10⁻⁹. The lease is the lower bound: a backup never takes over before the old master's lease must have expired.

import Base

/// The time spans that follow from the heartbeat interval.
package struct Timing: Hashable, Codable, Sendable {
  /// The interval that the heartbeats of a node announce: the longest time between two of them.
  package let interval: Duration

  package init(interval: Duration) {
    self.interval = interval
  }

  /// Creates a timing whose lease lasts for `timeout`. Every release derives a peer's lease from the announced
  /// interval, so a timeout is announced as a longer interval, in whole microseconds.
  package init(interval: Duration, timeout: Duration?) {
    let announced: Duration? = timeout.map { .microseconds(($0.nanoseconds * 4 / 7 + 999) / 1000) }
    self.interval = max(interval, announced ?? interval)
  }

  /// Silence on every path for this long makes a peer suspect: one heartbeat was lost for certain.
  package var suspectAfter: Duration { interval.scaled(by: 1.5) }

  /// How long a master may answer for its addresses after it last renewed its lease.
  package var lease: Duration { interval.scaled(by: 1.75) }

  /// The lease as the master counts it. It is shorter because the master's clock may be slow by `drift`.
  package var heldLease: Duration { lease.scaled(by: 1 - Self.drift) }

  /// The lease time given to the kernel, counted from the same moment. The kernel rounds down to whole ticks twice, so
  /// with one tick added the gate stays open for `heldLease` plus or minus a tick.
  package var gateTime: Duration { heldLease + Self.kernelTick }

  /// How long after its last heartbeat a master may still answer, on a clock that is faster by `drift`. This must be
  /// less than `leaseRunsOut`, or two hosts could answer at once.
  package var latestAnswer: Duration { gateTime.scaled(by: 1 / (1 - Self.drift)) }

  /// How late a heartbeat may be before the gate closes, on a kernel with this tick. If the margin is zero or less, the
  /// gate cannot be kept open.
  ///
  /// - Parameter pace: The time between two heartbeats, where a timeout makes the announced interval longer.
  package func gateMargin(tick: Duration, pace: Duration? = nil) -> Duration {
    let ticks = gateTime.nanoseconds / tick.nanoseconds
    // The first tick may be nearly over when it is counted.
    return tick * Int(ticks - 1) - (pace ?? interval)
  }

  /// The longest time between two heartbeats of a master. A change of the gate sets the rest of the lease anew, and the
  /// kernel may then end it a tick early. This is less than the interval only below 7 ms.
  package var renewalDue: Duration { heldLease - Self.kernelTick - Self.gateDelay }

  /// The earliest moment, counted from the last heartbeat, at which a backup takes over: the old master's kernel must
  /// have closed the gate by then.
  package var leaseRunsOut: Duration { lease + Self.takeoverMargin }

  /// How long a backup waits beyond the lease.
  package static var takeoverMargin: Duration { kernelTick + .milliseconds(2) }

  /// The time between two challenges to a suspect. They do not wait for each other's answers.
  package var challengeSpacing: Duration {
    min(max(interval.scaled(by: 0.01), .milliseconds(1)), .milliseconds(5))
  }

  /// The spacing under loss. It shrinks as more challenges are needed, so that they outlast a long lease as little as
  /// possible.
  package func challengeSpacing(failure: Double) -> Duration {
    min(challengeSpacing, max((lease - suspectAfter) / Self.challengesNeeded(failure: failure), .milliseconds(1)))
  }

  /// How long the verdict waits for the answer to the last challenge.
  package func answerTime(roundTrip: Duration) -> Duration { max(challengeSpacing, roundTrip * 2) }

  /// How many unanswered challenges make the chance of a false verdict less than 10⁻⁹, at least 5.
  ///
  /// - Parameter failure: The chance that one challenge or its answer gets lost on all paths, 0 up to 1.
  package static func challengesNeeded(failure: Double) -> Int {
    var chance = 1.0
    var count = 0
    let failure = min(max(failure, 0), 0.95)
    while chance >= 1e-9 || count < minimumChallenges {
      chance *= failure
      count += 1
    }
    return count
  }

  /// From the last heartbeat to the verdict, for a given round-trip time and chance of failure of a challenge.
  package func detectionTime(roundTrip: Duration = .zero, failure: Double = 0) -> Duration {
    let asking = challengeSpacing(failure: failure) * (Self.challengesNeeded(failure: failure) - 1)
    let confirm = asking + answerTime(roundTrip: roundTrip)
    return max(suspectAfter + confirm, leaseRunsOut)
  }

  /// How long a node waits for each better-ranked node. It exceeds, by the clock drift and the message delay,
  /// everything that a live, better node may wait for before it takes over. That node may wait for its own verdict,
  /// having heard one more heartbeat of the old master; for one detection time by its own clock, if it has just
  /// started; or for a successor that the old master has named.
  package var rankDelay: Duration {
    max(detectionTime(), Self.handoverTimeout).scaled(by: 1 + Self.drift) + Self.candidacy
  }

  /// How long a node that has just become able to take over, or changed its rank, waits before it does: the others may
  /// have changed in the same moment, and each must have heard of the other, even if the first heartbeat is lost.
  package static let candidacy: Duration = .milliseconds(25)

  /// An agent that was later than this reads queued heartbeats for this long before it takes a group over.
  package static let catchUp: Duration = .milliseconds(5)

  /// How often an agent's own stalls may restart one wait. Without a limit, a busy host would never take over.
  package static let mostRestarts: Int = 2
  /// For how long an agent's own stalls may prolong the wait for an answer.
  package static let stallGrace: Duration = .seconds(3)

  /// How long to wait for a new master that its predecessor has announced. This covers a slow agent's heartbeat, or two
  /// lost heartbeats.
  package static let handoverTimeout: Duration = candidacy * 4

  /// How long the kernel may take to change addresses before another node is preferred. The kernel handles all earlier
  /// requests first.
  package func kernelTimeout(forAddresses count: Int) -> Duration {
    max(detectionTime(), Self.phaseDeadline) + .milliseconds(5) * count
  }

  /// How long a phase of a handover is repeated before it has failed.
  package static let phaseDeadline: Duration = .milliseconds(500)

  /// How long after a change of masters a host that has the address may still be the old one.
  package static let echo: Duration = .milliseconds(100)

  /// The time between two heartbeats to or from a node that serves nothing, while its vote is not needed. It bounds how
  /// long it takes to notice that such a node is gone.
  package static let demandInterval: Duration = .seconds(2)

  /// The shortest time between two heartbeats, as a share of the interval. RFC 5880 (section 6.8.7) allows 0 to 25 %
  /// of jitter; the less there is, the older the last heartbeat of a host that dies, and the sooner it is missed.
  package static let earliest = 0.9
  /// The least number of unanswered challenges before a verdict.
  package static let minimumChallenges = 5
  /// By how much the rates of two hosts' clocks may differ. NTP corrects at most 0.05 %.
  package static let drift = 0.01
  /// The longest kernel timer tick that Baton allows for (HZ 250).
  package static let kernelTick: Duration = .milliseconds(4)

  /// How long the kernel may take to apply a change of the gate, which starts its countdown. This must be less than
  /// `leaseRunsOut` minus `latestAnswer`.
  package static let gateDelay: Duration = .milliseconds(1)
}
