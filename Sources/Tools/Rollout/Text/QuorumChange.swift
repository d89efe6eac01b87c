// A default can turn the quorum on or off, so the difference between two files does not always show it.

import Base
import Settings

/// Describes a plan's effect on the quorum. Pure.
struct QuorumChange {
  let cluster: ClusterState
  let target: ClusterFile

  private static let mostNames: Int = 5

  var lines: [String] {
    var lines: [String] = []
    if let scope = scope(ofChangeTo: .quorum) {
      lines.append("The quorum begins\(scope): \(condition), or its VIPs go down.")
    }
    if let scope = scope(ofChangeTo: .available) {
      lines.append("The quorum ends\(scope): a network partition will cause split brain.")
    }
    return lines
  }

  private var condition: String {
    let settings: ClusterSettings = target.settings
    switch settings.arbiter?.onLoss {
    case nil: return "a master will need the votes of \(settings.majority) of the \(settings.nodes.count) nodes"
    case .keep?: return "a master will need the vote of etcd or the votes of all nodes"
    case .drop?: return "a master will need the vote of etcd"
    }
  }

  /// The groups and nodes that change to this safety: empty if all do, and nil if none does.
  private func scope(ofChangeTo safety: Safety) -> String? {
    let staying: [HostState] = cluster.running.filter { target.names.contains($0.node) }
    let changes: [(node: String, groups: [String])] = staying.map { ($0.node, groups(on: $0, changingTo: safety)) }
    let nodes: [String] = changes.filter { !$0.groups.isEmpty }.map(\.node)
    guard !nodes.isEmpty else { return nil }
    let names = Set<String>(changes.flatMap(\.groups))
    let subject: String = names.count > Self.mostNames ? "\(names.count) groups" : listed(names)
    let ofGroups: String = names.count == target.settings.groups.count ? "" : " for \(subject)"
    return ofGroups + (nodes.count == staying.count ? "" : " on \(listed(nodes))")
  }

  private func groups(on host: HostState, changingTo safety: Safety) -> [String] {
    let running: [String: DaemonState.Group] = host.daemon?.groups ?? [:]
    let hasAnyQuorum: Bool = running.values.contains(where: \.hasQuorum)
    let former: [GroupSettings] = cluster.inForce[host.node]?.settings.groups ?? []
    var names: [String] = []
    for (group, origin) in zip(target.settings.groups, target.settings.origins(in: former)) {
      guard group.safety == safety, group.supports(.quorum) else { continue }
      let formerName: String = origin.map { former[$0].name } ?? group.name
      // A new group is news only if it brings the first quorum, or if a default denies it the quorum of the others.
      let assumed: Bool = hasAnyQuorum && (safety == .quorum || group.isSafetyDefault)
      let hadQuorum: Bool = running[formerName]?.hasQuorum ?? assumed
      if hadQuorum != (safety == .quorum) { names.append(group.name) }
    }
    return names
  }
}
