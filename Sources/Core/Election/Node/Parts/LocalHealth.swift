// Whether this agent itself is in time. To a late agent all peers seem silent, so it enters hold-down, reads what was
// sent meanwhile, and concludes nothing from a silence that may be its own. Docs/Design/Detection.md#a-late-agent

import Base
import Heartbeats
import Settings

package struct LocalHealth: Hashable, Codable, Sendable {
  /// The end of the hold-down after the agent was late.
  package internal(set) var holdDownUntil: Instant?
  /// Until when an agent that was late, if only a little, still reads what was sent meanwhile.
  var catchUpUntil: Instant?
  /// How often the agent was late by more than an interval.
  package internal(set) var timesLate = 0
  /// The leases that were lost because the agent, or its kernel, was late.
  var leaseLosses = Damping()
  /// When something was last handled.
  var lastTurn: Instant?
  /// The latest time in which this agent did not run.
  var lastAbsence: Absence?
  /// This agent was late, and its timer has not fired since.
  var isNoted = false
  /// A pause of this host whose length is not known yet.
  var standstill: Standstill?
  /// The time of the present or last drill.
  private var drill: ClosedRange<Instant>?
  /// How many absences in a row have interrupted a hold-down.
  private var restarts = 0

  /// So often an absence restarts the hold-down and failure detection. After that they only pause, or an agent that is
  /// late again and again would never take over.
  private static let mostRestarts: Int = 2

  func isDrilled(at time: Instant) -> Bool { drill?.contains(time) ?? false }

  mutating func noteDrill(until end: Instant?, at now: Instant) {
    guard end != nil || isDrilled(at: now) else { return }
    drill = (isDrilled(at: now) ? drill?.lowerBound ?? now : now)...max(end ?? now, now)
  }

  /// Begins or prolongs the hold-down.
  ///
  /// - Returns: Since when the agent was away, if the time that it had listened until then still counts.
  mutating func holdDown(for span: Duration, at now: Instant) -> Instant? {
    let left: Duration? = lastTurn.flatMap { last in holdDownUntil.map { $0 - last } }
    restarts = left == nil ? 0 : restarts + (isNoted ? 0 : 1)
    guard restarts > Self.mostRestarts, let left else {
      holdDownUntil = now + span
      return nil
    }
    holdDownUntil = now + min(max(left, Timing.catchUp), span)
    return lastTurn
  }
}
