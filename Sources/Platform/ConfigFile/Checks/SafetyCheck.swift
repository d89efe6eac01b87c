// What is guaranteed when the network splits, and whether the cluster can guarantee it.

import Base
import Settings

/// Checks that the configured nodes can provide the requested `safety`.
struct SafetyCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  func check() {
    checkWitnesses()
    checkArbiter()
    guard let position = draft.quorumPositions.first ?? draft.arbiter?.position else { return }
    if draft.nodes.count < 3, draft.arbiter == nil {
      diagnostics.error(
        at: position,
        "with two nodes, `quorum` needs both, so the failure of either takes the VIPs down",
        "add a third node with `role: witness` or an `arbiter`, or write `safety: available`"
      )
    }
    if !draft.gate {
      diagnostics.error(
        at: position,
        "`quorum` needs the gate: without it, a host whose agent hangs keeps answering on the minority side",
        "remove `gate: off`"
      )
    }
    if let interval = draft.heartbeat.interval, interval.value < Draft.shortestQuorum {
      diagnostics.error(
        at: interval.position,
        "at \(DurationText.format(interval.value)) the lease could end before a majority has answered",
        "use \(DurationText.format(Draft.shortestQuorum)) or more with `safety: quorum`"
      )
    }
  }

  /// An arbiter is asked for every group that needs a majority, and for nothing else.
  private func checkArbiter() {
    guard let arbiter = draft.arbiter else {
      if let loss = draft.arbiterLoss {
        diagnostics.error(at: loss.position, "`on-arbiter-loss` has no effect without `arbiter`", "remove it")
      }
      return
    }
    if let witness = draft.nodes.compactMap(\.role).first {
      diagnostics.error(
        at: witness.position,
        "there is an `arbiter`, which takes the place of a witness",
        "remove one of the two"
      )
    }
    let elected: [DraftGroup] = draft.groups.filter { $0.traits.obstacle(to: .quorum) == nil }
    if !elected.contains(where: { ($0.safety ?? draft.safety)?.value != .available }) {
      diagnostics.error(
        at: arbiter.position,
        "the arbiter decides nothing: no group needs a majority",
        "remove `safety: available`, or `arbiter`"
      )
    }
  }

  /// A witness has no addresses to move.
  private func checkWitnesses() {
    for node in draft.nodes where node.role?.value == .witness {
      for group in draft.groups {
        guard let priority = group.priorities?.first(where: { $0.node.value == node.name.value }) else { continue }
        diagnostics.error(
          at: priority.node.position,
          "\(quoted(node.name.value)) is a witness, which only votes and holds no VIP",
          "remove its `priority`, or its `role`"
        )
      }
    }
  }
}
