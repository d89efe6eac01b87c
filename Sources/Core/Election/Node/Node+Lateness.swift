// What a node does when it finds that its own agent was late, or that its host stood still.
// Docs/Design/Detection.md#a-late-agent

import Base
import Heartbeats
import Settings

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
    updateAll(&turn) { group, pass in
      if isLost(group) { group.stepDown(because: .late(lateness), &pass) }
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

  // MARK: A paused virtual machine

  /// Notices that this host has stood still. Its kernel did not count the lease meanwhile, so after a longer pause
  /// than that, whatever it holds is let go before anything is said.
  ///
  /// A faulty peer may claim the same. One claim costs a failover at most. A node that has just lost its lease several
  /// times believes none for a while.
  mutating func noticeStandstill(shownBy heartbeat: Heartbeat, of peer: Int, _ turn: inout Turn) {
    guard let span = sessions[peer].standstill(shownBy: heartbeat, at: turn.now), let lead = sessions[peer].lead else {
      return
    }
    let name: String = settingsIndex.members.names[sessions[peer].node]
    var pause: Standstill =
      health.standstill ?? Standstill(bootID: heartbeat.bootID, lead: lead, peer: name, end: turn.now, length: span)
    pause.length = max(pause.length, span)
    health.standstill = pause
    guard span > leaseTiming.lease else { return }
    // The others' clocks will show the same once more.
    for index in sessions.indices { sessions[index].forgetClock() }
    guard groups.contains(where: \.isUnderLease), health.leaseLosses.isPaid(at: turn.now) else { return }
    health.standstill?.hasCostLease = true
    holdDown(at: turn.now)
    health.leaseLosses.note(at: turn.now)
    updateAll(&turn) { $0.stepDown(because: .stoodStill, &$1) }
  }

  /// Reports a pause once a fresh heartbeat has had the time to arrive.
  mutating func reviewStandstill(_ turn: inout Turn) {
    guard let pause = health.standstill, turn.now >= pause.end + timing.detectionTime() else { return }
    health.standstill = nil
    let lead: Duration = sessions.first { $0.bootID == pause.bootID }?.lead ?? pause.lead
    let length: Duration = max(pause.length, pause.lead - lead)
    for index in sessions.indices { sessions[index].forgetClock() }
    if pause.hasCostLease { turn.outbox.journal(.stoodStill(length, seenBy: pause.peer)) }
    note(Stall(.pause, length: length, end: pause.end))
  }
}
