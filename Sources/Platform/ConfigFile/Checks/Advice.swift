// What is allowed but probably not meant. A warning never stops a daemon; it names what will happen, so that the
// operator can decide whether that is what was wanted.

import Base
import Settings

/// Looks for what an operator will want to know.
struct Advice {
  let draft: Draft
  let settings: ClusterSettings
  let diagnostics: DiagnosticCollector
  /// This host's name; nil when the file is read for another host.
  let hostName: String?

  /// Below this interval an ordinary scheduling delay of a busy host is longer than a lost heartbeat.
  static let shortestWithoutRealtime: Duration = .milliseconds(20)

  func give() {
    SizeAdvice.give(on: settings, to: diagnostics)
    adviseOnInterval()
    adviseOnNodes()
    diagnostics.releaseHeldWarnings()
    for group in draft.groups { TargetAdvice(group: group, nodes: draft.nodes, diagnostics: diagnostics).give() }
    for probe in draft.groups.flatMap(\.probes) { RequestAdvice.give(on: probe, to: diagnostics) }
    adviseOnMajority()
    for (group, values) in zip(draft.groups, settings.groups) where values.supports(.preemption) {
      let ranking = values.ranking(of: settings.nodes)
      adviseOnRanking(group, values, ranking)
      if !values.followsPrimary { adviseOnWeights(group, values, ranking) }
      adviseOnVRRP(group)
      if let delay = group.preemptDelay, !group.preempt {
        diagnostics.warning(
          at: delay.position,
          "`preempt-delay` has no effect while `preempt` is off",
          "remove one of the two"
        )
      }
    }
  }

  private func adviseOnInterval() {
    guard let interval = draft.heartbeat.interval, settings.timing.interval < Self.shortestWithoutRealtime,
      !draft.realtime
    else { return }
    diagnostics.warning(
      at: interval.position,
      "at \(DurationText.format(interval.value)) a busy host may wake the agent too late to keep its lease",
      "add `realtime: true`, or use \(DurationText.format(Self.shortestWithoutRealtime)) or more"
    )
  }

  private func adviseOnNodes() {
    if let node = draft.node, let hostName,
      let other = draft.nodes.first(where: { $0.name.value.lowercased() == hostName.lowercased() })?.name.value,
      other.lowercased() != node.value.lowercased()
    {
      diagnostics.warning(
        at: node.position,
        "this host is called \(quoted(other)), but will act as node \(quoted(node.value))",
        "if the file was copied from there, remove this line: the host name is enough"
      )
    }
    for node in draft.nodes {
      for address in node.addresses ?? [] where address.value.isLoopback {
        diagnostics.warning(
          at: address.position,
          "\(quoted(address.value.description)) is a loopback address, which no other host can reach",
          "write the address that the other nodes see"
        )
      }
      let takesPart = draft.groups.contains { group in
        group.priorities?.contains { $0.node.value == node.name.value } ?? false
      }
      // A witness votes, and serves nothing.
      if !takesPart, !settings.hasQuorum {
        let isWitness = node.role != nil
        diagnostics.warning(
          at: node.name.position,
          "node \(quoted(node.name.value)) "
            + "\(isWitness ? "is a witness, but no group uses quorum" : "has no priority in any group")",
          isWitness ? "write `safety: quorum`, or remove it" : "give it a `priority` in one, or remove it"
        )
      }
    }
  }

  private func adviseOnMajority() {
    if let advice = SafetyAdvice(settings), let last = draft.nodes.last {
      diagnostics.warning(at: last.name.position, advice.problem, advice.remedy)
    }
    let count = settings.nodes.count
    // An arbiter breaks the tie.
    guard settings.arbiter == nil, let position = draft.quorumPositions.first, count.isMultiple(of: 2) else { return }
    diagnostics.warning(
      at: position,
      "\(count) nodes tolerate the loss of \(count / 2 - 1), no more than \(count - 1) nodes do",
      "add one more as a witness, or remove one"
    )
  }

  private func adviseOnRanking(_ group: DraftGroup, _ values: GroupSettings, _ ranking: [Candidate]) {
    guard let priorities = group.priorities else { return }
    // With VRRP, others may be there that the file does not know.
    if ranking.count == 1, values.vrrp == nil, let only = priorities.first {
      diagnostics.warning(
        at: only.node.position,
        "only \(quoted(only.node.value)) takes part in group \(quoted(group.name.value)): "
          + "there is no node to fail over to",
        "give a second node a `priority`"
      )
    }
    for (better, worse) in zip(ranking, ranking.dropFirst()) where better.priority == worse.priority {
      let later = priorities.last { [better.node, worse.node].contains($0.node.value) }
      diagnostics.warning(
        at: later?.node.position ?? group.name.position,
        "\(quoted(better.node)) and \(quoted(worse.node)) have the same priority in group \(quoted(group.name.value)): "
          + "\(quoted(better.node)) wins, because its address \(better.address) is the greater one",
        "give the preferred node a higher priority"
      )
    }
  }

  private func wayOut(_ first: Candidate, _ second: Candidate, isOnlyWeight: Bool) -> String {
    guard let needed = (1...254).first(where: { second.outranks(first.lowered(by: $0)) }) else {
      return "raise the priority of \(quoted(second.node))"
    }
    return (isOnlyWeight ? "write `weight: -\(needed)`" : "make the weights add up to -\(needed)")
      + ", or bring the priorities closer together"
  }

  private func adviseOnWeights(_ group: DraftGroup, _ values: GroupSettings, _ ranking: [Candidate]) {
    guard let first = ranking.first, let second = ranking.dropFirst().first,
      !ranking.canMove(loweringBy: values.totalWeight)
    else { return }
    for probe in group.probes {
      guard let position = probe.weightPosition, case .weight(let weight) = probe.specification.consequence else {
        continue
      }
      let total = values.totalWeight
      let all = total == weight ? "" : ", even together with all other weights of the group"
      diagnostics.warning(
        at: position,
        // It does move the group away from a lower-ranked master, as after a manual handover.
        "this weight cannot move the group away from \(quoted(first.node))\(all): \(quoted(first.node)) would keep "
          + "\(first.lowered(by: total).priority) and \(quoted(second.node)) has only \(second.priority)",
        wayOut(first, second, isOnlyWeight: total == weight)
      )
    }
  }
}
