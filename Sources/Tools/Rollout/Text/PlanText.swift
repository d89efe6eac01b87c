// What an operator reads before agreeing: the difference, what will move, and the steps.

import Base
import ConfigFile
import Settings

/// A plan in words. Pure.
struct PlanText {
  let cluster: ClusterState
  let rounds: [Round]

  private static let mostMoves: Int = 30

  /// - Parameter lost: The nodes that leave the cluster and cannot be reached.
  func lines(to target: ClusterFile, lost: Set<String>) -> [String] {
    let all: [String] = moves(to: target)
    let hidden: Int = all.count - Self.mostMoves
    let shown: [String] = hidden > 0 ? all.prefix(Self.mostMoves) + ["… and \(hidden) more"] : all
    var warnings: [String] = lost.sorted().map {
      "\($0) leaves the cluster and cannot be reached. It must not start again with its old file."
    }
    warnings += cluster.revertWarnings(for: target)
    let rules = SafetyRules(cluster: cluster, target: target)
    warnings += QuorumChange(cluster: cluster, target: target).lines
    if rules.changesMembers {
      warnings += target.names.subtracting(cluster.hosts.keys).sorted().map {
        "\($0) is skipped. With its old file it may not hear the others, and take the VIPs: give it the new one before it starts."
      }
    }
    return differences(to: target) + (shown.isEmpty ? ["No VIP moves."] : shown) + warnings + [""] + steps
  }

  var steps: [String] {
    var lines: [String] = ["Steps:"]
    var number: Int = 0
    for round in rounds where !round.steps.isEmpty {
      if let title = round.title { lines.append("  \(title)") }
      for step in round.steps {
        number += 1
        lines.append("  \(round.title == nil ? "" : "  ")\(number). \(step.text)")
      }
    }
    return lines + [""]
  }

  /// Hosts with the same difference share it.
  private func differences(to target: ClusterFile) -> [String] {
    var blocks: [(nodes: [String], lines: [String])] = []
    for node in target.names.sorted() {
      guard let host = cluster.hosts[node] else { continue }
      let lines: [String] = difference(on: host, to: target)
      if let index = blocks.firstIndex(where: { $0.lines == lines }) {
        blocks[index].nodes.append(node)
      } else if !lines.isEmpty {
        blocks.append(([node], lines))
      }
    }
    return blocks.flatMap { ["\($0.nodes.joined(separator: ", ")):"] + $0.lines.map { "  " + $0 } + [""] }
  }

  private func difference(on host: HostState, to target: ClusterFile) -> [String] {
    let disk: [UInt8]? = host.disk.map { $0.content?.shared ?? $0.file.bytes }
    let inForce: ClusterFile? = cluster.inForce[host.node]
    var notes: [String] = []
    if host.disk?.namesNode != true, target.bytes(for: host) != target.shared {
      notes.append("gets the line `node: \(host.node)`, because its host name is \(quoted(host.hostName))")
    }
    if host.daemon != nil, inForce == nil {
      notes.append("runs a file that is on no host any more, so that cannot be put back")
    }
    if let inForce, let disk, ![inForce.shared, target.shared].contains(disk),
      host.disk?.content?.isIntermediate != true
    {
      notes.append("its file on disk has other changes, which are not in force")
    }
    guard let old = inForce?.shared ?? disk else { return notes + ["has no configuration yet"] }
    guard (inForce ?? host.disk?.content)?.isIntermediate != true else { return notes + ["is at an intermediate step"] }
    return notes + Difference(from: old, to: target.shared).lines
  }

  // MARK: Moves

  private func moves(to target: ClusterFile) -> [String] {
    let origin: ClusterSettings? = StagePlanner(cluster: cluster, target: target).origin?.settings
    guard let old = origin ?? (cluster.running.isEmpty ? nil : target.settings) else {
      return target.settings.groups.map { group in
        "\(group.name) comes up with \(group.virtualAddresses.isEmpty ? "no local address" : addresses(group.virtualAddresses))"
      }
    }
    let before: [String: GroupSettings] = Self.predecessors(in: old, of: target.settings)
    let kept = Set<VirtualAddress>(target.settings.groups.flatMap(\.virtualAddresses))
    var lines: [String] = []
    for group in old.groups {
      let gone: [VirtualAddress] = group.virtualAddresses.filter { !kept.contains($0) }
      if !gone.isEmpty { lines.append("\(group.name) loses \(addresses(gone))") }
    }
    for group in target.settings.groups {
      let former: GroupSettings? = before[group.name]
      if let former, former.name != group.name { lines.append("\(former.name) is renamed to \(group.name)") }
      let held = Set<VirtualAddress>(former?.virtualAddresses ?? [])
      let gained: [VirtualAddress] = group.virtualAddresses.filter { !held.contains($0) }
      if !gained.isEmpty { lines.append("\(group.name) gains \(addresses(gained))") }
      guard let former else { continue }
      if former.delivery.isAnycast || group.delivery.isAnycast {
        lines +=
          AnycastMoves(
            name: group.name,
            old: AnycastMoves.Side(isAnycast: former.delivery.isAnycast, members: Self.ranking(former, old)),
            new: AnycastMoves.Side(isAnycast: group.delivery.isAnycast, members: Self.ranking(group, target.settings)),
            restarting: nodes(that: .restart).union(nodes(that: .stop)),
            starting: nodes(that: .start).subtracting(nodes(that: .stop))
          ).lines
      } else if let line = move(of: group, in: target.settings, from: former, in: old) {
        lines.append(line)
      }
    }
    return lines
  }

  /// The former settings of each group, by its new name. A group that is split off another has none.
  private static func predecessors(in old: ClusterSettings, of new: ClusterSettings) -> [String: GroupSettings] {
    var taken = Set<String>(new.groups.map(\.name))
    var found: [String: GroupSettings] = [:]
    for case (let group, let origin?) in zip(new.groups, new.origins(in: old.groups)) {
      let former: GroupSettings = old.groups[origin]
      if former.name == group.name || taken.insert(former.name).inserted { found[group.name] = former }
    }
    return found
  }

  private func nodes(that action: Step.Action) -> Set<String> {
    Set(rounds.flatMap(\.steps).filter { $0.action == action }.map(\.node))
  }

  private func addresses(_ list: [VirtualAddress]) -> String { list.map(\.description).joined(separator: ", ") }

  private func move(
    of group: GroupSettings,
    in new: ClusterSettings,
    from former: GroupSettings,
    in old: ClusterSettings
  ) -> String? {
    guard let master = cluster.master(of: former.name) else { return nil }
    let actions: [Step] = rounds.flatMap(\.steps)
    let starting: Set<String> = nodes(that: .start)
    let ranking: [String] = Self.ranking(group, new).filter {
      starting.contains($0) || cluster.hosts[$0]?.daemon.map { $0.groups[former.name]?.isEligible != false } == true
    }
    // The daemon's ranks also reflect probes and interfaces, but hold only while the plan keeps the other nodes' order.
    let isSameOrder: Bool =
      Self.ranking(group, new).filter { $0 != master } == Self.ranking(former, old).filter { $0 != master }
    let standby: String? = cluster.hosts[master]?.daemon?.groups[former.name]?.standbys.first
    let successor: String =
      (isSameOrder && starting.isEmpty ? standby : nil) ?? ranking.first { $0 != master } ?? "no node"
    guard Self.ranking(group, new).contains(master) else {
      return "\(group.name) moves from \(master) to \(successor): \(master) no longer serves it"
    }
    let isHandedOver: Bool = group.preempt && cluster.hosts[master]?.daemon?.wasHandedOver(former.name) == true
    let staysHandedOver: Bool = isHandedOver && Self.priorities(group, new) == Self.priorities(former, old)
    if isHandedOver, !staysHandedOver, let best = ranking.first, best != master {
      return "\(group.name) moves from \(master) to \(best): other priorities end the manual handover"
    }
    // A node that already outranked the master has not preempted it, as after a handover under VRRP.
    let formerlyBetter: ArraySlice<String> = Self.ranking(former, old).prefix { $0 != master }
    if group.preempt, !staysHandedOver, let best = ranking.first, best != master,
      starting.contains(best) || !formerlyBetter.contains(best)
    {
      return "\(group.name) moves from \(master) to \(best), which has the higher priority"
    }
    guard actions.contains(where: { $0.node == master && [.restart, .stop].contains($0.action) }) else { return nil }
    let returns: Bool = staysHandedOver || group.preempt && ranking.first == master
    return "\(group.name) moves from \(master) to \(successor) while \(master) restarts" + (returns ? ", and back" : "")
  }

  private static func priorities(_ group: GroupSettings, _ settings: ClusterSettings) -> [String: Int] {
    var found: [String: Int] = [:]
    for (node, priority) in zip(settings.nodes, group.priorities) { found[node.name] = priority }
    return found
  }

  /// The nodes of a group, the preferred one first.
  private static func ranking(_ group: GroupSettings, _ settings: ClusterSettings) -> [String] {
    group.ranking(of: settings.nodes).map(\.node)
  }
}
