// Plans the remaining steps from each host's files on disk and in force. Within a round, nodes that leave are stopped
// first and new ones are started last, because nodes that are missing from each other's files do not hear each other,
// and could both serve.

import Base
import ConfigFile
import Health
import Settings

/// Plans how a configuration comes into force. Pure.
struct ApplyPlanner {
  private let cluster: ClusterState
  private let target: ClusterFile
  private let keys: KeyDistribution
  /// Nodes that get the file and are not started.
  private let leftStopped: Set<String>
  /// The state after the steps planned so far.
  private var running: Set<String>
  private var inForce: [String: ClusterFile]
  private var changed: Set<String> = []
  private var writtenKeys: Set<[String]> = []

  /// The most probes that are tried on a host, since each takes a request.
  private static let mostProbes: Int = 16

  /// - Parameter localKey: The key beside the operator's file, for a cluster that does not run yet.
  static func plan(
    _ cluster: ClusterState,
    to target: ClusterFile,
    localKey: StoredKeys? = nil,
    leaving leftStopped: Set<String> = []
  ) throws(RolloutError) -> [Round] {
    let staging = StagePlanner(cluster: cluster, target: target)
    try SafetyRules(cluster: cluster, target: target).check()
    var planner = ApplyPlanner(
      cluster: cluster,
      target: target,
      keys: try KeyDistribution(cluster, target, localKey: localKey),
      leftStopped: leftStopped,
      running: Set(cluster.running.map(\.node)),
      inForce: cluster.inForce
    )
    var rounds: [Round] = []
    for stage in try staging.stages() { rounds.append(try planner.round(stage)) }
    if rounds.count == 1 { rounds[0].title = nil }
    return rounds
  }

  private mutating func round(_ stage: StagePlanner.Stage) throws(RolloutError) -> Round {
    let file: ClusterFile = stage.file
    var steps: [Step] = []
    let order: [HostState] = cluster.running + stopped
    let ahead: Set<String> = running.filter { isAhead($0, of: file) }
    for host in order where !ahead.contains(host.node) {
      if let step = stop(host, for: file) { steps.append(step) }
    }
    let members: [HostState] = order.filter { file.names.contains($0.node) && !ahead.contains($0.node) }
    for host in members where running.contains(host.node) {
      if let step = try update(host, to: file) { steps.append(step) }
    }
    for host in members where !running.contains(host.node) {
      if let step = try start(host, with: file) { steps.append(step) }
    }
    return Round(title: stage.title, steps: steps, members: running.intersection(members.map(\.node)))
  }

  /// The stopped hosts in starting order. The preferred master comes first, so that nothing has to move.
  private var stopped: [HostState] {
    let priorities: [Int?] = target.settings.groups.first?.priorities ?? []
    let rank = { (host: HostState) -> (Int, String) in
      let priority: Int? = zip(target.settings.nodes, priorities).first { $0.0.name == host.node }?.1
      return (-(priority ?? 0), host.node)
    }
    return cluster.hosts.values.filter { $0.daemon == nil }.sorted { rank($0) < rank($1) }
  }

  /// Whether an interrupted run has taken a node beyond an intermediate file. Such a node keeps its file.
  private func isAhead(_ node: String, of file: ClusterFile) -> Bool {
    guard file.isIntermediate, let own = inForce[node] else { return false }
    let distance = { (file: ClusterFile) -> Int in file.names.symmetricDifference(target.names).count }
    return own.shared == target.shared || distance(own) < distance(file)
  }

  private mutating func stop(_ host: HostState, for file: ClusterFile) -> Step? {
    let note: String
    if let node = file.node(host.node) {
      guard running.contains(host.node), let old = inForce[host.node]?.node(host.node),
        SafetyRules.keptPaths(from: old, to: node).isEmpty
      else { return nil }
      note = "its address changes"
    } else {
      // A node that is down would come back with its old file at the next boot.
      let isListed: Bool = !changed.contains(host.node) && host.disk?.content?.names.contains(host.node) == true
      guard !target.names.contains(host.node), running.contains(host.node) || isListed else { return nil }
      note = "it leaves the cluster"
    }
    running.remove(host.node)
    changed.insert(host.node)
    return Step(host: host, action: .stop, file: host.place.isWitness ? nil : target, note: note)
  }

  private mutating func update(_ host: HostState, to file: ClusterFile) throws(RolloutError) -> Step? {
    let key: Step.Key? = try key(for: host, file)
    if file.isIntermediate, key == nil, inForce[host.node]?.hasSameSettings(as: file) == true { return nil }
    let isCurrent: Bool = !changed.contains(host.node) && host.isCurrent
    if isCurrent, key == nil, host.disk?.file.bytes == file.bytes(for: host) { return nil }
    // After an edit on every host, only the daemon knows what it runs.
    let asksForRestart: Bool = host.daemon?.needsRestart == true && host.disk?.content?.shared == file.shared
    var step = Step(host: host, action: asksForRestart ? .restart : .reload, file: file, key: key)
    if let old = try inForce[host.node]?.configuration(of: host.node) {
      let new: NodeConfiguration = try file.configuration(of: host.node)
      let causes: [String] = ConfigurationChange(from: old, to: new).needingRestart
      if !causes.isEmpty {
        step = Step(host: host, action: .restart, file: file, key: key, note: "for \(causes.joined(separator: ", "))")
      }
      step.probes = Self.changedProbes(from: old.settings, to: new.settings)
    }
    inForce[host.node] = file
    changed.insert(host.node)
    return step
  }

  private mutating func start(_ host: HostState, with file: ClusterFile) throws(RolloutError) -> Step? {
    if leftStopped.contains(host.node) {
      let isThere: Bool = file.isIntermediate || host.disk?.file.bytes == file.bytes(for: host)
      return isThere ? nil : Step(host: host, action: .write, file: file)
    }
    // The host may be a new machine, which lacks the address that an older file has for it.
    let wanted: NodeSettings? = target.node(host.node)
    guard let wanted, file.node(host.node)?.addresses == wanted.addresses else { return nil }
    var step = Step(host: host, action: .start, file: file, key: try key(for: host, file))
    step.peers = running.union(SafetyRules(cluster: cluster, target: target).skippedAlive).intersection(file.names)
    if let key = step.key { step.note = host.keyFiles[key.path] == nil ? "with the key" : "its key is replaced" }
    running.insert(host.node)
    inForce[host.node] = file
    changed.insert(host.node)
    return step
  }

  private mutating func key(for host: HostState, _ file: ClusterFile) throws(RolloutError) -> Step.Key? {
    guard let key = try keys.key(for: host, file) else { return nil }
    return writtenKeys.insert([host.node, key.path]).inserted ? key : nil
  }

  private static func changedProbes(
    from old: ClusterSettings,
    to new: ClusterSettings
  ) -> [(group: String, name: String)] {
    let before: [String: [ProbeSpecification]] = Dictionary(old.ownGroups.map { ($0.name, $0.probes) }) { $1 }
    var known: Set<ProbeSpecification.Kind> = []
    var found: [(group: String, name: String)] = []
    for group in new.ownGroups {
      guard let probes = before[group.name] else { continue }
      for probe in group.probes where probe.consequence == .ineligible && !probes.contains(probe) {
        if known.insert(probe.kind).inserted { found.append((group.name, probe.name)) }
      }
    }
    return Array(found.prefix(mostProbes))
  }
}
