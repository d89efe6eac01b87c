// Finds the hosts that need the cluster's key. Only `RotationPlanner` replaces a running host's key.

import Base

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
    // The stray file is probably the one that the fewest hosts accept, or else the one that has missed a rotation.
    let rank = { (own: StoredKeys) -> (Int, UInt8) in
      (found.count { $0.keys.isCompatible(with: own) }, own.keys[0].id)
    }
    let ranked: [(node: String, keys: StoredKeys)] = found.sorted { rank($0.keys) < rank($1.keys) }
    guard let stray = ranked.first, let other = ranked.last(where: { !$0.keys.isCompatible(with: stray.keys) }) else {
      return found
    }
    let isAccepted: Bool = other.keys.keys.contains(stray.keys.keys[0])
    let cause: String = isAccepted ? mismatch(from: other, to: stray) : mismatch(from: stray, to: other)
    let path: String? = cluster.hosts[stray.node]?.keyFiles.filter { $0.value.file == stray.keys.file }.keys.min()
    throw RolloutError(
      .failed,
      "\(cause), so they would not hear each other",
      hint: "to keep the key of \(other.node), remove \(path ?? "the key file") on \(stray.node) and run `baton apply`"
    )
  }

  /// Why the receiver rejects what the sender signs.
  private static func mismatch(
    from sender: (node: String, keys: StoredKeys),
    to receiver: (node: String, keys: StoredKeys)
  ) -> String {
    let id: UInt8 = sender.keys.keys[0].id
    let known: [UInt8] = receiver.keys.keys.map(\.id)
    if known.contains(id) { return "key \(id) has different secrets on \(sender.node) and \(receiver.node)" }
    let names: [String] = known.map { "key \($0)" }
    return "\(sender.node) sends key \(id), but \(receiver.node) has \(listed(names))"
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
