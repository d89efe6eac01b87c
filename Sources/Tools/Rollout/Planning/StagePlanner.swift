// The files that lead from those in force to a new one. Mostly that is the new one alone. Voters come and go one at a
// time, and an arbiter changes while no majority is needed (Docs/Design/Quorum.md#changing-the-configuration).

import Base
import ConfigFile
import Settings

/// Plans the files that lead to a configuration. After an interruption, it yields the remaining stages of the same plan.
struct StagePlanner {
  /// A file that all hosts get before any gets the next.
  struct Stage {
    let file: ClusterFile
    let title: String
  }

  let cluster: ClusterState
  let target: ClusterFile

  /// The file in force that is farthest from the target; nil if no other is known to be in force.
  var origin: ClusterFile? {
    let others: [ClusterFile] = inForce.filter { $0.shared != target.shared }
    let rank = { (file: ClusterFile) -> (Int, Int, Int) in
      (changesArbiter(file) ? 1 : 0, distance(file.names), file.isIntermediate ? 0 : 1)
    }
    // In a tie the master's file wins, because the master is changed last.
    return others.reversed().max { rank($0) < rank($1) }
  }

  private var inForce: [ClusterFile] { cluster.running.compactMap { cluster.inForce[$0.node] } }

  private func distance(_ names: Set<String>) -> Int { names.symmetricDifference(target.names).count }

  private func changesArbiter(_ file: ClusterFile) -> Bool {
    ConfigurationChange(from: file.configuration, to: target.configuration).ofArbiter != nil
  }

  func stages() throws(RolloutError) -> [Stage] {
    let last = Stage(file: target, title: "the new file")
    guard let origin else { return [last] }
    let isSuspended: Bool = origin.isIntermediate && !origin.settings.hasQuorum && target.settings.arbiter != nil
    guard changesArbiter(origin) || isSuspended else { return try voterStages(from: origin) + [last] }
    let change = Stage(file: try withoutQuorum(target), title: "the change, still without quorum")
    if isSuspended { return [change, last] }
    return [Stage(file: try withoutQuorum(origin), title: "suspend the quorum, for the arbiter's sake"), change, last]
  }

  private func withoutQuorum(_ file: ClusterFile) throws(RolloutError) -> ClusterFile {
    try target.intermediate(Self.withoutQuorum(file.tree))
  }

  private static func withoutQuorum(_ original: ConfigurationTree) -> ConfigurationTree {
    var tree: ConfigurationTree = original
    (tree["arbiter"], tree["on-arbiter-loss"]) = (nil, nil)
    tree["safety"] = .scalar(Safety.available.rawValue)
    changeGroups(of: &tree) { _, group in group["safety"] = nil }
    return tree
  }

  private static func changeGroups(of tree: inout ConfigurationTree, _ body: (String, inout ConfigurationTree) -> Void)
  {
    var groups: [ConfigurationTree.Entry] = tree["groups"]?.entries ?? []
    for index in groups.indices { body(groups[index].key, &groups[index].value) }
    tree["groups"] = .mapping(groups)
  }

  // MARK: Voters

  private func voterStages(from origin: ClusterFile) throws(RolloutError) -> [Stage] {
    guard origin.names != target.names else { return [] }
    var stages: [Stage] = []
    if origin.settings.hasQuorum, needsCatchingUp(with: origin) {
      stages.append(Stage(file: try target.intermediate(origin.tree), title: "the same file on all present nodes"))
    }
    var current: ClusterFile = origin
    // A round that was interrupted is finished first.
    var begun: Set<String>? = inForce.map(\.names).first { distance($0) < distance(origin.names) }
    while begun != nil || current.settings.hasQuorum {
      let names: Set<String> = begun ?? next(after: current)
      guard names != target.names else { break }
      let added: [String] = names.subtracting(current.names).sorted().map { "add \($0)" }
      let removed: [String] = current.names.subtracting(names).sorted().map { "remove \($0)" }
      (current, begun) = (try file(with: names, from: origin), nil)
      stages.append(Stage(file: current, title: (removed + added).joined(separator: ", ")))
    }
    return stages
  }

  /// A daemon accepts another voter only when it has heard all present ones run its own file.
  private func needsCatchingUp(with origin: ClusterFile) -> Bool {
    origin.names.intersection(target.names).contains { (name: String) -> Bool in
      guard let host = cluster.hosts[name] else { return false }
      guard let daemon = host.daemon else { return origin.node(name)?.addresses == target.node(name)?.addresses }
      return Set(daemon.peers.keys).union([name]) == origin.names && daemon.fingerprint != origin.fingerprint
    }
  }

  /// Adds or removes one node. Serving nodes leave last, once their successors have joined.
  private func next(after current: ClusterFile) -> Set<String> {
    let leaving: [NodeSettings] = current.settings.nodes.filter { !target.names.contains($0.name) }
    let addresses = Set<IPAddress>(target.settings.nodes.flatMap(\.addresses))
    let isDown = { (node: NodeSettings) -> Bool in cluster.hosts[node.name]?.daemon == nil }
    let early: NodeSettings? =
      leaving.first(where: isDown) ?? leaving.first { $0.isWitness || !addresses.isDisjoint(with: $0.addresses) }
    if let early, current.names.count > 2 { return current.names.subtracting([early.name]) }
    if let new = target.settings.nodes.first(where: { !current.names.contains($0.name) }) {
      return current.names.union([new.name])
    }
    return current.names.subtracting(leaving.prefix(1).map(\.name))
  }

  /// The target with these nodes. Nodes that are yet to leave stay as they were.
  private func file(with names: Set<String>, from origin: ClusterFile) throws(RolloutError) -> ClusterFile {
    var tree: ConfigurationTree = target.tree
    let differing: [String] = names.symmetricDifference(target.names).sorted()
    for name in differing { tree["nodes"]?[name] = names.contains(name) ? origin.tree["nodes"]?[name] : nil }
    let written: [ConfigurationTree.Entry] = origin.tree["groups"]?.entries ?? []
    let formerTrees: [String: ConfigurationTree] = Dictionary(written.map { ($0.key, $0.value) }) { $1 }
    let (former, wanted): ([String: GroupSettings], [String: GroupSettings]) = (
      origin.groupsByName, target.groupsByName
    )
    Self.changeGroups(of: &tree) { (groupName: String, group: inout ConfigurationTree) in
      for name in differing {
        group["priority"]?[name] = names.contains(name) ? formerTrees[groupName]?["priority"]?[name] : nil
      }
      // A node that is yet to leave must not get the group by itself meanwhile.
      let manual: [String] = names.sorted().filter { (name: String) -> Bool in
        (target.names.contains(name) ? wanted : former)[groupName]?.handoverOnly.contains(name) == true
      }
      group["handover-only"] = manual.isEmpty ? nil : .list(manual.map { .scalar($0) })
    }
    // A group that only a later node serves comes with that node.
    let served: [ConfigurationTree.Entry]? = tree["groups"]?.entries.filter { $0.value["priority"]?.entries != [] }
    tree["groups"] = .mapping(served ?? [])
    let hasQuorum: Bool = target.settings.hasQuorum && (names.count > 2 || target.settings.arbiter != nil)
    // The default would suspend the quorum on the way from three nodes to five.
    if names.count.isMultiple(of: 2),
      target.settings.groups.contains(where: { $0.isSafetyDefault && $0.safety == .quorum })
    {
      tree["safety"] = .scalar(Safety.quorum.rawValue)
    }
    return try target.intermediate(hasQuorum ? tree : Self.withoutQuorum(tree))
  }
}
