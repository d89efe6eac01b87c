// Handles an agent that ran late, and a host that was paused. See Docs/Design/Detection.md#a-late-agent

import Base
import Heartbeats
import Settings

extension Node {
  /// Detects that this agent ran late. Must run before the agent judges a peer's silence or sends anything.
  mutating func noticeLateness(_ turn: inout Turn) {
    guard let deadline = nextDeadline else { return }
    let isOver = lease.ends.map { turn.now >= $0 } ?? false
    var lateness = turn.now - deadline
    // An agent that was busy handling other inputs was not stalled, however overdue its timer is.
    if !health.isNoted, !isOver, let last = health.lastTurn { lateness = min(lateness, turn.now - last) }
    // An agent that hung just before sending a heartbeat may be only slightly late by its own timers, although its
    // peers have declared it dead and moved a group. So it first reads its queued heartbeats. It does so at most once
    // per interval, or an agent that is always late would do nothing but read.
    if lateness > Timing.catchUp, health.catchUpUntil.map({ turn.now > $0 + timing.interval }) ?? true {
      health.catchUpUntil = turn.now + Timing.catchUp
    }
    host.note(lateness: lateness)
    if lateness > Timing.catchUp, !health.isNoted { note(Stall(.lateness, length: lateness, end: turn.now)) }
    if lateness > Absence.shortest { health.lastAbsence = Absence(length: lateness, until: turn.now) }
    guard lateness > timing.interval || isOver else { return }
    let (isNew, wasHeldDown): (Bool, Bool) = (!health.isNoted, health.holdDownUntil != nil)
    let isHarmless: Bool = !isOver && !wasHeldDown && tolerates(lateness, at: turn.now)
    if !isHarmless { beginHoldDown(at: turn.now) }
    if isNew {
      turn.outbox.journal(.late(lateness))
      noteWakeUp(at: turn.now)
    }
    // While the agent reads its queued heartbeats, the groups are told only once, unless the lease expires meanwhile.
    guard !isHarmless, isNew || !wasHeldDown || isOver else { return }
    // A group that is being acquired counts as lost: its old master may have taken it back if this agent hung before it
    // told the peers.
    let isLost = { (group: Group) in isOver && group.isUnderLease || group.isAcquiring }
    if groups.contains(where: isLost) { health.leaseLosses.note(at: turn.now) }
    updateAll(&turn) { group, pass in
      if isLost(group) { group.stepDown(because: .late(lateness), &pass) }
      group.election.updateVRRP { $0.router.noteStall(at: pass.now, mostRestarts: Timing.mostRestarts) }
    }
  }

  /// Whether a stall needs no hold-down, because this node's timeout covers it and the peers have waited.
  private func tolerates(_ lateness: Duration, at now: Instant) -> Bool {
    guard lateness <= leaseTiming.interval else { return false }
    // A silent master may have returned meanwhile, so a takeover from it starts again, though not without end.
    let mayBeStale: Bool = groups.contains { $0.isAcquiring && $0.state.mastership?.isUnwitnessed == true }
    return !mayBeStale || !health.leaseLosses.isPaid(at: now)
  }

  /// Handles a stall that the guardian or a peer's clock has shown. Every group is evaluated after `change`, so that the
  /// peers learn of the hold-down.
  mutating func holdDown(_ turn: inout Turn, _ change: (inout Group, inout Pass) -> Void = { _, _ in }) {
    // `noticeLateness` may already have counted this stall, with or without a hold-down.
    if !health.isNoted || health.holdDownUntil == nil { beginHoldDown(at: turn.now) }
    if !health.isNoted { noteWakeUp(at: turn.now) }
    updateAll(&turn, change)
  }

  /// A late agent promotes nothing for one detection time.
  private mutating func beginHoldDown(at now: Instant) { health.holdDown(for: timing.detectionTime(), at: now) }

  /// Keeps this agent's own stall from being blamed on its peers or the network.
  private mutating func noteWakeUp(at now: Instant) {
    health.backlog = now..<now + timing.detectionTime()
    // The flag makes one stall count only once, however many inputs have queued up.
    health.isNoted = true
    health.timesLate += 1
    for index in sessions.indices { sessions[index].restartSuspicion(at: now) }
  }

  /// Whether a heartbeat is read as it arrives. Otherwise its round trip would measure this agent's stall, so it is not
  /// echoed. The others must be, however often the agent stalls: an echo is also a vote and an acknowledgement.
  func isPrompt(_ heartbeat: Heartbeat, from index: Int, at now: Instant) -> Bool {
    guard health.hasBacklog(at: now), let wakeUp = health.backlog?.lowerBound else { return true }
    return !health.isNoted && health.standstill == nil
      && sessions[index].isCaughtUp(by: heartbeat, after: wakeUp, at: now)
  }

  // MARK: A paused virtual machine

  /// Detects from a peer's clock that this host was paused. The kernel's lease timer was paused too, so after a pause
  /// longer than the lease, the node releases all groups before it sends anything.
  ///
  /// A faulty peer's timestamps can fake a pause, which costs at most one failover. A node that has just lost its lease
  /// several times keeps its groups despite such evidence for a while.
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
    // The other peers' clocks would show the same pause again, so all clock comparisons start over.
    for index in sessions.indices { sessions[index].forgetClock() }
    guard groups.contains(where: \.isUnderLease), health.leaseLosses.isPaid(at: turn.now) else { return }
    health.standstill?.hasCostLease = true
    health.leaseLosses.note(at: turn.now)
    holdDown(&turn) { $0.stepDown(because: .stoodStill, &$1) }
  }

  /// Reports a pause of this host once a fresh heartbeat, which shows the full length, has had time to arrive.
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
