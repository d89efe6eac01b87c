// Changes that no order of steps makes safe, and clusters of which too little is known to change them.

import Base
import ConfigFile
import Settings

/// Refuses a plan before it is made.
struct SafetyRules {
  let cluster: ClusterState
  let target: ClusterFile

  /// The paths on which a node is heard under both files.
  static func keptPaths(from old: NodeSettings, to new: NodeSettings) -> Set<Int> {
    Set(zip(old.addresses, new.addresses).enumerated().filter { $0.element.0 == $0.element.1 }.map(\.offset))
  }

  func check() throws(RolloutError) {
    try checkHosts()
    try checkPaths()
    if changesMembers, let node = skippedAlive.min() {
      throw RolloutError(
        .failed,
        "\(node) is skipped but still runs, and would not follow a change of the nodes, their addresses or the arbiter",
        hint: "stop it first, or apply this when it can be reached"
      )
    }
  }

  /// Whether a default would end a quorum that is in force. A group with a new name may be a renamed one.
  private var dropsQuorum: Bool {
    let daemons: [DaemonState] = cluster.running.compactMap(\.daemon).filter {
      $0.groups.values.contains(where: \.hasQuorum)
    }
    return target.settings.groups.contains { (group: GroupSettings) -> Bool in
      guard group.isSafetyDefault, group.safety == .available, group.supports(.quorum) else { return false }
      return daemons.contains { $0.groups[group.name]?.hasQuorum ?? true }
    }
  }

  /// Not part of `check`, since a rollback must be able to restore any file. A pair has no choice, and is only warned.
  func checkQuorum() throws(RolloutError) {
    guard target.names.count > 2, dropsQuorum else { return }
    throw RolloutError(
      .failed,
      "the cluster has a quorum, and would lose it because this file does not set `safety`; nothing was changed",
      hint: SafetyAdvice(target.settings)?.remedy
        ?? "keep the gate and an interval of 10ms or more, or write `safety: available` to accept split brain"
    )
  }

  /// The nodes that are heard, though their hosts were not looked at.
  var skippedAlive: Set<String> {
    target.names.filter { cluster.hosts[$0] == nil && !cluster.listeners(of: $0).isEmpty }
  }

  /// Whether a node with the old file might not hear the others, or count other votes.
  var changesMembers: Bool {
    cluster.running.contains { (host: HostState) -> Bool in
      guard let file = cluster.inForce[host.node] else {
        return Set(host.daemon?.peers.keys.map(\.self) ?? []).union([host.node]) != target.names
      }
      return file.names != target.names
        || file.settings.nodes.contains { $0.addresses != target.node($0.name)?.addresses }
        || ConfigurationChange(from: file.configuration, to: target.configuration).ofArbiter != nil
    }
  }

  private func checkHosts() throws(RolloutError) {
    for node in target.settings.nodes {
      guard let host = cluster.hosts[node.name] else { continue }
      if host.daemon == nil, let listener = cluster.listeners(of: node.name).first {
        throw RolloutError(
          .failed,
          "\(listener) hears \(node.name), but no daemon answers on the host that was reached as \(node.name)",
          hint: "if the node moves to another host, stop it on the old one first"
        )
      }
      if host.daemon != nil, host.place.isWitness, !node.isWitness,
        target.settings.groups.contains(where: { hasPriority(node, in: $0) })
      {
        throw RolloutError(
          .failed,
          "\(node.name) runs as a witness, which cannot hold VIPs",
          hint: "apply a file without \(node.name), and then this one"
        )
      }
    }
  }

  private func hasPriority(_ node: NodeSettings, in group: GroupSettings) -> Bool {
    zip(target.settings.nodes, group.priorities).contains { $0.name == node.name && $1 != nil }
  }

  /// Nodes whose addresses all change are stopped while the others learn them. The rest must have a path in common
  /// throughout.
  private func checkPaths() throws(RolloutError) {
    var kept: [Set<Int>] = []
    for host in cluster.running {
      guard let file = cluster.inForce[host.node], let old = file.node(host.node), let new = target.node(host.node)
      else { continue }
      guard file.settings.port == target.settings.port else { throw Self.parting("`heartbeat.port`") }
      kept.append(Self.keptPaths(from: old, to: new))
    }
    let staying: [Set<Int>] = kept.filter { !$0.isEmpty }
    if !kept.isEmpty, staying.reduce(staying.first ?? [], { $0.intersection($1) }).isEmpty {
      throw Self.parting("every heartbeat path")
    }
  }

  static func parting(_ what: String) -> RolloutError {
    RolloutError(
      .failed,
      "this changes \(what), so the hosts would not hear each other until all have it, and could all take the VIPs",
      hint: "stop batond and baton-witness on all hosts, which takes the VIPs down, and apply it then"
    )
  }
}
