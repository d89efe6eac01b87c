// Finds the hosts that need the cluster's key. Only `RotationPlanner` replaces a running host's key.

/// Finds the cluster's key, and the hosts that lack it.
struct KeyDistribution {
  private let key: StoredKeys

  /// - Parameter localKey: The key beside the operator's file.
  init(_ cluster: ClusterState, _ target: ClusterFile, localKey: StoredKeys?) throws(RolloutError) {
    let inUse: [StoredKeys] = try Self.keysInUse(cluster).map(\.keys)
    let stored: [StoredKeys] = target.settings.nodes.compactMap { cluster.hosts[$0.name]?.keys(of: target) }
    let candidates: [StoredKeys] = cluster.running.isEmpty ? [localKey].compactMap(\.self) + stored : inUse
    guard let key = candidates.first(where: { !$0.keys.isEmpty }) else {
      throw RolloutError(
        .failed,
        "no host has a valid key file \(target.keyFile)",
        hint: cluster.running.isEmpty
          ? "`baton keygen` makes one" : "see Guide/Troubleshooting.md#the-key-is-lost in the manual"
      )
    }
    self.key = key
  }

  /// The key files of the running hosts that have one.
  ///
  /// - Throws: That two of them would not hear each other after a reload.
  static func keysInUse(_ cluster: ClusterState) throws(RolloutError) -> [(node: String, keys: StoredKeys)] {
    let found: [(node: String, keys: StoredKeys)] = cluster.running.compactMap { (host: HostState) in
      cluster.keysInUse(on: host).map { (host.node, $0) }
    }
    if let invalid = found.first(where: \.keys.keys.isEmpty) {
      throw RolloutError(.failed, "the key file of \(invalid.node) is invalid", hint: "run `baton check` there")
    }
    for one in found {
      if let other = found.first(where: { !$0.keys.isCompatible(with: one.keys) }) {
        throw RolloutError(
          .failed,
          "the key files of \(one.node) and \(other.node) differ so that they would not hear each other",
          hint: "remove the one that is wrong; `baton apply` then copies the other"
        )
      }
    }
    return found
  }

  /// What has to be written before a host can run a file; nil for nothing.
  func key(for host: HostState, _ file: ClusterFile) throws(RolloutError) -> Step.Key? {
    let path: String = host.place.keyPath(file.keyFile)
    guard let own = host.keyFiles[path] else { return Step.Key(path: path, bytes: key.file.bytes) }
    if host.daemon == nil ? own.keys == key.keys : own.isCompatible(with: key) { return nil }
    guard host.daemon == nil, !host.foreignKeyPaths.contains(path) else {
      throw RolloutError(
        .failed,
        "\(path) on \(host.node) is not the key that the cluster uses",
        hint: "name another `key-file`; `baton rotate-key` replaces the key"
      )
    }
    return Step.Key(path: path, bytes: key.file.bytes)
  }
}
