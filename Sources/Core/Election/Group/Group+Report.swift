// What a group reports to the other nodes, and what they report of the service here.

import Base
import Health

extension Group {
  /// What this node reports to another one; nil for what it reports to everybody.
  package func record(_ context: Context, to node: Int? = nil) -> GroupRecord {
    let base = settings.priorities[context.here] ?? 0
    let ineligibility = ineligibility(context)
    var record = GroupRecord(
      id: id,
      state: publicState,
      term: terms.current,
      priority: UInt8(base),
      effectivePriority: UInt8(base == 0 ? 0 : health.effectivePriority(base: base)),
      isEligible: ineligibility == nil,
      isClaiming: isClaiming,
      hasYielded: hasYielded,
      masterSince: serviceBegan(towards: node, context),
      handover: handover?.phase ?? .none,
      handoverPeer: handover.map { $0.isWithdrawn ? .none : context.ids[$0.peer] } ?? .none,
      cause: handover?.cause ?? .operator,
      verdicts: health.packedVerdicts,
      reason: (ineligibility.map { Reason.ineligible($0) } ?? reason).code
    )
    record.lacking = UInt16(clamping: coverage.gaps.count)
    record.votes = settings.safety == .quorum
    if !isMaster { record.hookEndedAt = hooks.endedAt }
    // No closure: it would copy the whole group, for each of thousands.
    if let node {
      record.hearsClaim = peers[node].record?.isClaiming ?? false
      record.grants = grants(to: node)
      for other in peers.indices where other != node && context.peers[other].isAlive {
        if peers[other].record?.state == .master { record.hearsMaster = true }
      }
      if let probeList {
        record.findings = Findings(verdicts: health.packedFindings(of: context.names[node]), list: probeList)
      }
    }
    return record
  }

  /// Whether this node became a backup by giving way to another master.
  private var hasYielded: Bool {
    if case .backup(let backup) = state { backup.hasYielded } else { false }
  }

  /// Takes what the others find of the service here. That of a node which is not in contact counts for nothing: it may
  /// have changed, and where heartbeats do not get through, neither do probes.
  mutating func hearFindings(_ context: Context, _ outbox: inout Outbox) {
    guard let probeList else { return }
    for (node, peer) in peers.enumerated() where node != context.here && settings.priorities[node] != nil {
      let findings = context.peers[node].isTwoWay ? peer.record?.findings : nil
      let verdicts = findings?.list == probeList ? findings?.verdicts ?? 0 : 0
      let (news, changesBelief) = health.hear(verdicts, from: context.names[node])
      if changesBelief { outbox.isDirty = true }
      for item in news {
        outbox.journal(
          .probeSeen(group: settings.name, probe: item.probe, by: context.names[node], verdict: item.verdict)
        )
      }
    }
  }
}
