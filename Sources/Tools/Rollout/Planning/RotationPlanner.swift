// A key is replaced in three rounds: all hosts accept the new one, all sign with it, and all forget the old one.
// Between the first two, the order of a file's keys does not tell which is new, so a comment does.

import Base
import ConfigFile
import System

/// Plans the rounds that are left. Pure.
struct RotationPlanner {
  let cluster: ClusterState
  let file: ClusterFile

  static let mark: String = "# baton rotate-key is changing to key "
  private static let titles: [String] = ["accept", "sign with", "keep only"]

  /// - Parameter generator: Makes the key, unless an interrupted run has made one.
  func plan(using generator: inout some RandomNumberGenerator) throws(RolloutError) -> (rounds: [Round], id: UInt8) {
    try check()
    let inUse: [StoredKeys] = try KeyDistribution.keysInUse(cluster).map(\.keys)
    let fresh = SharedKey(id: try freeID(inUse), using: &generator)
    let new: SharedKey = try begun(inUse) ?? fresh
    let slowest: StoredKeys? = inUse.min { Self.rounds(in: $0, of: new) < Self.rounds(in: $1, of: new) }
    let old: [SharedKey] = slowest?.keys.filter { $0.id != new.id } ?? []
    let hosts: [HostState] =
      cluster.running + cluster.hosts.values.filter { $0.daemon == nil }.sorted { $0.node < $1.node }
    let contents: [[SharedKey]] = [old + [new], [new] + old, [new]]
    let rounds: [Round] = contents.enumerated().map { (index: Int, keys: [SharedKey]) -> Round in
      let lines: [String] = (keys == [new] ? [] : ["\(Self.mark)\(new.id)"]) + keys.map(KeyFile.line)
      let bytes: [UInt8] = Array((KeyFile.heading + lines.joined(separator: "\n") + "\n").utf8)
      return Round(
        title: "\(Self.titles[index]) key \(new.id)",
        steps: hosts.filter { roundsDone(on: $0, of: new) <= index }.map { step($0, bytes) },
        members: Set(cluster.running.map(\.node)),
        keyID: Int(new.id)
      )
    }
    return (rounds, new.id)
  }

  private func step(_ host: HostState, _ bytes: [UInt8]) -> Step {
    let action: Step.Action = host.daemon == nil ? .write : .reload
    return Step(host: host, action: action, key: Step.Key(path: host.place.keyPath(file.keyFile), bytes: bytes))
  }

  /// A reload for the key's sake must not bring anything else into force.
  private func check() throws(RolloutError) {
    try SafetyRules(cluster: cluster, target: file).check()
    guard !cluster.running.isEmpty else {
      throw RolloutError(.failed, "no node of \(file.settings.cluster) runs", hint: "`baton apply` starts them")
    }
    for host in cluster.hosts.values.sorted(by: { $0.node < $1.node }) {
      let path: String = host.place.keyPath(file.keyFile)
      if host.foreignKeyPaths.contains(path) {
        throw RolloutError(
          .failed,
          "another cluster uses \(path) on \(host.node), too",
          hint: "give each cluster a subdirectory of \(UsualPaths.witness)"
        )
      }
      guard host.daemon != nil else { continue }
      guard let own = cluster.inForce[host.node], own.shared == host.disk?.content?.shared, own.names == file.names,
        own.keyFile == file.keyFile, host.keyFiles[path] != nil
      else {
        throw RolloutError(
          .failed,
          "the configuration is not in force on \(host.node)",
          hint: "run `baton apply` first"
        )
      }
    }
  }

  /// The key that an interrupted run was changing to.
  private func begun(_ files: [StoredKeys]) throws(RolloutError) -> SharedKey? {
    let named: [SharedKey] = files.compactMap { (stored: StoredKeys) in
      let lines: [Substring] = String(decoding: stored.file.bytes, as: UTF8.self).split(separator: "\n")
      return stored.keys.first { lines.contains("\(Self.mark)\($0.id)") }
    }
    guard Set(named).count <= 1 else {
      throw RolloutError(
        .failed,
        "the key files name different keys as the new one",
        hint: "remove the comment of `baton rotate-key` and the key that it names from each, and reload"
      )
    }
    return named.first
  }

  private func freeID(_ files: [StoredKeys]) throws(RolloutError) -> UInt8 {
    let used = Set<UInt8>(files.flatMap(\.keys).map(\.id))
    let highest: UInt8 = used.max() ?? 0
    guard let id = (1...UInt8.max).map({ highest &+ $0 }).first(where: { !used.contains($0) }) else {
      throw RolloutError(.failed, "all 256 key IDs are in use", hint: "remove old keys from the key files")
    }
    return id
  }

  /// After how many rounds a file looks like this one.
  private static func rounds(in stored: StoredKeys, of new: SharedKey) -> Int {
    if stored.keys.first == new { return stored.keys.count == 1 ? 3 : 2 }
    return stored.keys.contains(new) ? 1 : 0
  }

  private func roundsDone(on host: HostState, of new: SharedKey) -> Int {
    guard let stored = host.keys(of: file) else { return 0 }
    let written: Int = Self.rounds(in: stored, of: new)
    return host.daemon == nil || host.unapplied.isEmpty && host.hasLoaded(stored.file) ? written : written - 1
  }
}
