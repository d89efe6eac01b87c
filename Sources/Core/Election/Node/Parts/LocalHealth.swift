// Tracks whether this agent runs on time. To a late agent all peers seem silent, so it enters hold-down, reads the
// queued heartbeats, and declares no peer dead for a silence that its own stall may explain. See
// Docs/Design/Detection.md#a-late-agent

import Base
import Heartbeats
import Settings

package struct LocalHealth: Hashable, Codable, Sendable {
  /// The end of the hold-down after the agent was late.
  package internal(set) var holdDownUntil: Instant?
  /// Until when an agent that was even slightly late reads its queued heartbeats before it acts.
  var catchUpUntil: Instant?
  /// The time after the last stall in which the agent may read heartbeats that have queued up.
  var backlog: Range<Instant>?
  /// How often the agent was late by more than an interval.
  package internal(set) var timesLate = 0
  /// The recent losses of the lease that were caused by a late agent or kernel.
  var leaseLosses = Damping()
  /// When the node last handled an input.
  var lastTurn: Instant?
  /// The most recent period in which this agent was stalled.
  var lastAbsence: Absence?
  /// Whether the agent has been found late, and its timer has not fired since.
  var isNoted = false
  /// A pause of this host whose length is not known yet.
  var standstill: Standstill?
  /// The period of the current or most recent `baton drill`.
  private var drill: ClosedRange<Instant>?
  /// How many stalls in a row have interrupted a hold-down.
  private var restarts = 0

  func hasBacklog(at now: Instant) -> Bool { holdDownUntil != nil || backlog?.contains(now) == true }

  func isDrilled(at time: Instant) -> Bool { drill?.contains(time) ?? false }

  mutating func noteDrill(until end: Instant?, at now: Instant) {
    guard end != nil || isDrilled(at: now) else { return }
    drill = (isDrilled(at: now) ? drill?.lowerBound ?? now : now)...max(end ?? now, now)
  }

  /// Begins the hold-down, the time for which an agent that ran late takes nothing over. If the agent is late again
  /// during it, the hold-down starts over, but only `mostRestarts` times.
  mutating func holdDown(for span: Duration, at now: Instant) {
    restarts = holdDownUntil == nil ? 0 : restarts + (isNoted ? 0 : 1)
    guard restarts > Timing.mostRestarts, let end = holdDownUntil else {
      holdDownUntil = now + span
      return
    }
    holdDownUntil = max(end, now + Timing.catchUp)
  }
}
