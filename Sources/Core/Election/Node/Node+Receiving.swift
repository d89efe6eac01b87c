// Incoming heartbeats: finding the sender's session, validation, and group records.

import Base
import Heartbeats

extension Node {
  /// Returns whether a datagram can be dropped on its header alone, because its contents could change nothing. Call
  /// this before verifying the MAC.
  package mutating func refuse(_ header: HeartbeatHeader, at now: Instant) -> Bool {
    guard let index = session(of: header) else {
      rejected.misaddressed += 1
      return true
    }
    switch sessions[index].refusal(of: header, at: now) {
    case nil: return false
    case .unadmitted: rejected.unadmitted += 1
    default: rejected.replayed += 1
    }
    return true
  }

  /// The session that a heartbeat belongs to; nil for one of another cluster, for another node, or from an unknown
  /// sender.
  private func session(of header: HeartbeatHeader) -> Int? {
    guard header.cluster == settingsIndex.clusterID, header.receiver == settingsIndex.members.ids[settings.here] else {
      return nil
    }
    return sessions.firstIndex { $0.id == header.sender && Int(header.path) < $0.paths.count }
  }

  mutating func receive(_ heartbeat: Heartbeat, _ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    guard let index = session(of: heartbeat.header) else {
      rejected.misaddressed += 1
      return
    }
    noticeStandstill(shownBy: heartbeat, of: index, &turn)
    let before = PeerStatus(sessions[index])
    let gap = Gap(
      start: sessions[index].lastHeard ?? turn.now,
      lost: sessions[index].paths[Int(heartbeat.path)].missing(before: heartbeat.sequence),
      wasDead: !before.isAlive
    )
    let suspicions = sessions[index].closeCalls.count
    let isLeaving = heartbeat.flags.contains(.leaving)
    let isPrompt: Bool = isPrompt(heartbeat, from: index, at: turn.now)
    switch sessions[index].receive(heartbeat, ownBootID: bootID, at: turn.now, isPrompt: isPrompt) {
    case .replayed:
      rejected.replayed += 1
      return
    case .obituary:
      turn.outbox.journal(.peerObituary(node: name(of: sessions[index])))
    case .unadmitted:
      rejected.unadmitted += 1
      guard sessions[index].takeChallenge(at: turn.now) else { return }
      let nonce = sessions[index].admissionChallenge(at: turn.now, using: &generator)
      // The challenge goes out on all paths, because the path on which the peer was heard may work in one direction
      // only.
      for path in sessions[index].paths.indices {
        send([], to: index, path: path, challenge: nonce, response: heartbeat.challenge, &turn)
      }
      return
    case .admitted(let hasRestarted):
      if hasRestarted { noteRestart(of: sessions[index], &turn) }
      // Ignore the group records of a node that is shutting down.
      if !isLeaving { hear(heartbeat, from: index, &turn) }
      // A newly admitted peer gets the state of all groups at once, and again in the next few heartbeats.
      schedule.repeats = Self.repeatsOfAdmission
      repeatSoon(at: turn.now)
      sendAll(to: index, response: heartbeat.challenge, &turn)
    case .accepted(let isNewest):
      if isNewest { noteContact(heartbeat, from: index, after: gap, at: turn.now) }
      // The peer asks for no vote until it knows that it is heard again, and a witness would tell it only after 2 s.
      if gap.wasDead { repeatSoon(at: turn.now) }
      if heartbeat.challenge != 0 {
        send([], to: index, path: Int(heartbeat.path), response: heartbeat.challenge, &turn)
      }
      if isNewest, !isLeaving { hear(heartbeat, from: index, &turn) }
      if heartbeat.flags.contains(.asks) { answerInquiry(heartbeat, from: index, &turn) }
    }
    if sessions[index].closeCalls.count > suspicions, sessions[index].closeCalls.latest.isNear {
      turn.outbox.journal(.nearMiss(node: name(of: sessions[index]), sessions[index].closeCalls.latest))
    }
    if isLeaving { sessions[index].left(at: turn.now) }
    noteStatus(of: index, since: before, &turn)
  }

  private func name(of session: PeerSession) -> String { settingsIndex.members.names[session.node] }

  private mutating func noteRestart(of session: PeerSession, _ turn: inout Turn) {
    turn.outbox.journal(.peerRestarted(node: name(of: session)))
    forgetAssignment(of: session, &turn)
    for group in groups.indices {
      groups[group].peerRestarted(session.node)
      recount(group, &turn)
    }
  }

  /// Reports at once on the groups that a peer asks about.
  private mutating func answerInquiry(_ heartbeat: Heartbeat, from index: Int, _ turn: inout Turn) {
    turn.changed += heartbeat.groups.compactMap {
      reconciliation.index(of: $0, from: sessions[index].id, in: settingsIndex.groups)
    }
    if heartbeat.groups.contains(where: { removed.contains($0.id) }) { repeatSoon(at: turn.now) }
  }

  private mutating func hear(_ heartbeat: Heartbeat, from index: Int, _ turn: inout Turn) {
    let session = sessions[index]
    let said = session.timeOfWriting(heartbeat, at: turn.now)
    let answering = Instant(nanoseconds: heartbeat.echo)
    compareFiles(heartbeat, from: session.node, &turn)
    hearAssignment(heartbeat, from: session, at: turn.now)
    if reconciliation.reviewAt != nil, heartbeat.groups.contains(where: { isUrgent($0, from: session) }) {
      reviewAssignment(&turn)
    }
    var changed: [Int] = []
    for var record in heartbeat.groups {
      guard let group = reconciliation.index(of: record, from: session.id, in: settingsIndex.groups) else { continue }
      let term: UInt64 = record.term
      if !groups[group].terms.isInReach(term), groups[group].peers[session.node].refuseTerm(of: &record) {
        turn.outbox.journal(.group(settings.groups[group].name, .termRefused(node: name(of: session), term: term)))
      }
      if let end = record.hookEndedAt {
        let local: Instant = said - (Instant(nanoseconds: heartbeat.sentAt) - end)
        groups[group].hear(hookEndedAt: end, local: local, on: session.node)
      }
      let change: RuleResult = groups[group].hear(
        record,
        from: session.node,
        said: said,
        masterSince: record.masterSince.map { said - (Instant(nanoseconds: heartbeat.sentAt) - $0) },
        answering: answering,
        under: session.report?.fingerprint
      )
      if change == .changed {
        changed.append(group)
      } else if record.handover == .release, record.handoverPeer == settingsIndex.members.ids[settings.here] {
        // A repeated release means that the old master has not seen this node's answer, so the group is reported again.
        turn.changed.append(group)
      }
    }
    if !changed.isEmpty { update(changed, &turn) }
    for note in heartbeat.links { hear(note, from: session.id, &turn) }
  }

  /// Logs a change of a peer's status since `before`, and re-evaluates all groups. Does nothing without a change.
  mutating func noteStatus(of index: Int, since before: PeerStatus, _ turn: inout Turn) {
    let status = PeerStatus(sessions[index])
    guard status != before else { return }
    if status.isAlive { hasHeardPeer = true }
    let node = sessions[index].node
    if status.isAlive, !before.isAlive { turn.outbox.journal(.peerAlive(node: name(of: sessions[index]))) }
    if before.isAlive, status.death == .shutdownNotice {
      turn.outbox.journal(.peerLeft(node: name(of: sessions[index])))
    }
    if !status.isAlive { forgetAssignment(of: sessions[index], &turn) }
    if status.fingerprint != before.fingerprint,
      status.fingerprint != settingsIndex.fingerprint || !reconciliation.isComplete
    {
      reviewAssignment(&turn)
    }
    updateAll(&turn) { group, _ in
      if !status.isAlive { group.forget(node, after: status.death) }
    }
  }
}
