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
    // No verdict is kept on a dead peer's service, so each result would be logged as a new one.
    if let node, let peer = session(named: node), case .dead = peer.liveness { return }
    let absences: [Absence] = result.outcome.isSuccess ? [] : absences(of: node, at: turn.now)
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
