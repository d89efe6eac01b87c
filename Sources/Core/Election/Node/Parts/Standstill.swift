// A paused virtual machine's clock stops too, so only the peers' clocks show the pause. Docs/Design/Detection.md, "A
// paused virtual machine".

import Base
import Settings

/// A pause that is being measured. The heartbeats that queued up show a little more of it each.
struct Standstill: Hashable, Codable, Sendable {
  /// The incarnation whose clock shows it, and how far ours was ahead of that before.
  fileprivate let bootID: UInt64
  fileprivate let lead: Duration
  fileprivate let peer: String
  fileprivate let end: Instant
  fileprivate var length: Duration
  fileprivate var hasCostLease: Bool = false
}

extension Node {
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
    updateAll(&turn) { $0.stepDown(because: .stoodStill, at: $1.now, &$2) }
  }

  /// Reports a pause once a fresh heartbeat has had the time to arrive.
  mutating func settleStandstill(_ turn: inout Turn) {
    guard let pause = health.standstill, turn.now >= pause.end + timing.detectionTime() else { return }
    health.standstill = nil
    let lead: Duration = sessions.first { $0.bootID == pause.bootID }?.lead ?? pause.lead
    let length: Duration = max(pause.length, pause.lead - lead)
    for index in sessions.indices { sessions[index].forgetClock() }
    if pause.hasCostLease { turn.outbox.journal(.stoodStill(length, seenBy: pause.peer)) }
    note(Stall(.pause, length: length, end: pause.end))
  }
}
