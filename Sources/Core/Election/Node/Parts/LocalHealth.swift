// Whether this agent itself is in time. To a late agent all peers seem silent, so it enters hold-down, reads what was
// sent meanwhile, and concludes nothing from a silence that may be its own. Docs/Design/Detection.md, "A late agent".

import Base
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
  fileprivate var restarts = 0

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
  fileprivate mutating func holdDown(for span: Duration, at now: Instant) -> Instant? {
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

extension Node {
  /// Notices that the agent itself was late, before anything is concluded from the silence of others or said to them.
  mutating func noticeLateness(_ turn: inout Turn) {
    guard let deadline = nextDeadline else { return }
    let isOver = lease.ends.map { turn.now >= $0 } ?? false
    var lateness = turn.now - deadline
    // An agent that was busy until now was not stalled, however late its timer is.
    if !health.isNoted, !isOver, let last = health.lastTurn { lateness = min(lateness, turn.now - last) }
    // An agent that hung before it sent what it had written may be only a little late by its own timers, and the others
    // have declared it dead and moved a group. Once in an interval: an agent that is always late must not read for
    // ever.
    if lateness > Timing.catchUp, health.catchUpUntil.map({ turn.now > $0 + timing.interval }) ?? true {
      health.catchUpUntil = turn.now + Timing.catchUp
    }
    host.note(lateness: lateness)
    if lateness > Timing.catchUp, !health.isNoted { note(Stall(.lateness, length: lateness, end: turn.now)) }
    if lateness > Absence.shortest { health.lastAbsence = Absence(length: lateness, until: turn.now) }
    guard lateness > timing.interval || isOver else { return }
    if health.isNoted {
      // Away again, or still reading what queued up: until the timer has fired, nothing is concluded from old mail. But
      // the lease may have run out only now.
      _ = health.holdDown(for: timing.detectionTime(), at: turn.now)
      guard isOver else { return }
    } else {
      turn.outbox.journal(.late(lateness))
      holdDown(at: turn.now)
    }
    // A group being acquired may have been taken back, if the agent hung before it told the peers.
    let isLost = { (group: Group) in isOver && group.isUnderLease || group.isAcquiring }
    if groups.contains(where: isLost) { health.leaseLosses.note(at: turn.now) }
    updateAll(&turn) { group, context, outbox in
      if isLost(group) { group.stepDown(because: .late(lateness), at: context.now, &outbox) }
    }
  }

  /// When the node whose service was probed has been away of late. A stall of this host delays its probes of the peers
  /// too.
  func absences(of name: String?, at now: Instant) -> [Absence] {
    let peer: PeerSession? = sessions.first { settingsIndex.members.names[$0.node] == name }
    return (peer?.absences(pace: settings.interval, at: now) ?? []) + (health.lastAbsence.map { [$0] } ?? [])
  }

  /// A late agent promotes nothing for one detection time, and restarts its peers' timeouts.
  mutating func holdDown(at now: Instant) {
    let pausedAt: Instant? = health.holdDown(for: timing.detectionTime(), at: now)
    // Once for one absence, whatever has queued up meanwhile.
    health.isNoted = true
    health.timesLate += 1
    for index in sessions.indices { sessions[index].restartSuspicion(at: now, pausedAt: pausedAt) }
  }
}
