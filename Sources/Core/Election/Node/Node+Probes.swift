// The results of probes, and the hooks that may explain their failures.

import Base
import Health
import Heartbeats

extension Node {
  mutating func note(
    _ result: ProbeResult,
    ofProbe name: String,
    in id: WireID,
    on node: String?,
    _ turn: inout Turn
  ) {
    guard let index = index(of: id) else { return }
    let peer: PeerSession? = node.flatMap(session(named:))
    if let peer, let probe = settings.groups[index].probes.first(where: { $0.name == name }),
      !counts(result, of: probe, on: peer, at: turn.now)
    {
      return
    }
    let absences: [Absence] =
      result.outcome.isSuccess
      ? [] : [peer?.lastAbsence(pace: settings.interval), health.lastAbsence].compactMap(\.self)
    if node == nil, groups[index].primary.probes.contains(name) {
      return update([index], &turn) { $0.note(result, ofRoleProbe: name, despite: absences, &$1) }
    }
    let group: String = settings.groups[index].name
    let change: RuleResult = groups[index].probes.note(
      result,
      ofProbe: name,
      on: node,
      despite: absences,
      hooks.window,
      in: group,
      at: turn.now,
      &turn.outbox
    )
    if change == .changed { update([index], &turn) }
  }

  /// Whether a result says anything about a peer's service. A verdict that is formed while the peer is silent would
  /// reach it just as it is back, and make a hiccup a failure of its service.
  private func counts(_ result: ProbeResult, of probe: ProbeSpecification, on peer: PeerSession, at now: Instant)
    -> Bool
  {
    switch peer.liveness {
    case .dead: false
    case .unheard: result.outcome.isSuccess
    case .alive, .suspect:
      peer.currentAbsence(pace: settings.interval, at: now)?.explains(result, of: probe, at: now) != true
    }
  }

  func session(named name: String) -> PeerSession? { sessions.first { settingsIndex.members.names[$0.node] == name } }

  mutating func note(_ progress: HookProgress, ofHookOf id: WireID, _ turn: inout Turn) {
    hooks.note(progress, of: id, at: turn.now)
    if progress != .began, let index = index(of: id), groups[index].hooks.awaitsBackupHook {
      groups[index].hooks.awaitsBackupHook = false
      hooks.waiting.insert(id)
    }
    update(exchange(&hooks.waiting, with: []).compactMap(index).sorted(), &turn)
  }
}
