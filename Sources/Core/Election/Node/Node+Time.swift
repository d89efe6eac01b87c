// Handles the timer: judges silent peers, ends expired waits, and sends the next heartbeat.

import Base
import Heartbeats

extension Node {
  mutating func passTime(_ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    health.isNoted = false
    if let until = maintenance.until, turn.now >= until { setMaintenance(false, until: nil, &turn) }
    for index in sessions.indices { judge(index, &turn, using: &generator) }
    if let review = reconciliation.reviewAt, turn.now >= review { reviewAssignment(&turn) }
    if let end = health.holdDownUntil, turn.now >= end {
      health.holdDownUntil = nil
      updateAll(&turn) { $1.tellPeers() }
    }
    dropFadedLinks(&turn)
    askLinks(&turn)
    let due = counters.deadlines.due(by: turn.now)
    if !due.isEmpty { update(due, &turn) }
    askVoters(&turn, using: &generator)
    if let next = schedule.next, turn.now >= next { sendHeartbeat(&turn, using: &generator) }
  }

  /// Challenges a silent peer or declares it dead, whichever is due.
  private mutating func judge(_ index: Int, _ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    let before = PeerStatus(sessions[index])
    switch sessions[index].judge(at: turn.now, awakeSince: health.backlog?.lowerBound) {
    case .none: break
    case .challenge:
      for path in sessions[index].paths.indices {
        let nonce = generator.nonce()
        send([], to: index, path: path, challenge: nonce, &turn)
      }
      if case .suspect(let suspicion) = sessions[index].liveness, suspicion.challengesSent == 1 {
        watchTraffic(&turn)
        wakeScouts(of: sessions[index].node, &turn)
      }
    case .dead(let silence, let challenges):
      let name = settingsIndex.members.names[sessions[index].node]
      turn.outbox.journal(.peerDead(node: name, silence: silence, challenges: challenges))
      noteStatus(of: index, since: before, &turn)
    }
  }

  /// Re-evaluates a few of the groups whose master is the suspect peer, so that they ping their VIPs.
  private mutating func wakeScouts(of node: Int, _ turn: inout Turn) {
    guard settings.pingsVIP, settings.isGated else { return }
    var scouts: [Int] = []
    for index in groups.indices where groups[index].peers[node].record?.state == .master {
      guard settings.groups[index].isPingable, settings.groups[index].priorities[settings.here] != nil else { continue }
      scouts.append(index)
      if scouts.count == PingBudget.mostScouts { break }
    }
    if !scouts.isEmpty { update(scouts, &turn) }
  }
}
