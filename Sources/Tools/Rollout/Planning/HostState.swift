// A host's state on disk and in force. Plans depend on this alone, never on an earlier run.

import Base
import ConfigFile
import Control
import System

/// The paths of the daemon that serves one cluster on a host: batond, or the witness.
package struct DaemonLocation: Hashable, Sendable {
  static let server = DaemonLocation(
    path: UsualPaths.configuration,
    runtimeDirectory: ControlSocket.defaultRuntimeDirectory
  )

  /// The path of the configuration file.
  let path: String
  let runtimeDirectory: String

  static func witness(of cluster: String, at path: String) -> DaemonLocation {
    DaemonLocation(path: path, runtimeDirectory: "\(ControlSocket.witnessDirectory)/\(cluster)")
  }

  var isWitness: Bool { path != UsualPaths.configuration }
  var unit: String { isWitness ? "baton-witness" : "batond" }
  var directory: String { String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]) }
  /// A copy of the text in force, for when the file itself has been edited.
  var recordPath: String { "\(directory)/.\(Self.baseName(path)).loaded" }

  /// Where a configuration's `key-file` is. A witness prefers a file in its own directory, by the same rule as
  /// `WitnessDirectory`.
  func keyPath(_ keyFile: String) -> String {
    let named: String = keyFile.hasPrefix("/") ? keyFile : "\(directory)/\(keyFile)"
    let inner: [Substring] = named.dropFirst(UsualPaths.witness.count).split(separator: "/")
    let isListed: Bool = named.hasPrefix(UsualPaths.witness + "/") && inner.count <= 2 && !inner.contains("..")
    return isWitness && !isListed ? "\(directory)/\(Self.baseName(keyFile))" : named
  }

  private static func baseName(_ path: String) -> Substring { path.split(separator: "/").last ?? "" }
}

package struct HostFile: Hashable, Sendable {
  let bytes: [UInt8]
  /// The file's ctime, by the host's clock.
  let changed: Timestamp
}

/// A configuration file on a host, which need not be valid.
struct StoredConfiguration: Sendable {
  let file: HostFile
  /// Nil if it is invalid.
  let content: ClusterFile?
  let namesNode: Bool

  init(_ file: HostFile) {
    self.file = file
    content = try? ClusterFile(file.bytes)
    namesNode = (content?.tree ?? ConfigurationTree(bytes: file.bytes))?["node"] != nil
  }
}

/// A key file on a host.
struct StoredKeys: Sendable {
  let file: HostFile
  /// The signing key comes first. The list is empty if the file is invalid.
  let keys: [SharedKey]

  init(_ file: HostFile) {
    self.file = file
    keys = (try? KeyFile.parse(bytes: file.bytes, fileName: "")) ?? []
  }

  /// Whether each of two hosts with these files accepts what the other signs.
  func isCompatible(with other: StoredKeys) -> Bool {
    guard let own = keys.first, let theirs = other.keys.first else { return false }
    return other.keys.contains(own) && keys.contains(theirs)
  }
}

struct HostState: Sendable {
  let node: String
  let hostName: String
  let place: DaemonLocation
  /// Nil unless the node runs.
  var daemon: DaemonState?
  /// The files that the daemon says it does not run.
  var unapplied: [String] = []
  var disk: StoredConfiguration?
  var record: StoredConfiguration?
  /// The key files that any of the configurations names, by their paths.
  var keyFiles: [String: StoredKeys] = [:]
  /// The key files of a witness's other clusters.
  var foreignKeyPaths: Set<String> = []

  /// Whether the daemon has read its files since this one was written.
  func hasLoaded(_ file: HostFile) -> Bool { daemon.map { file.changed <= $0.loaded } ?? false }

  /// Whether the file on disk is the one in force. The file's time is compared too, because the daemon ignores a
  /// changed comment.
  var isCurrent: Bool {
    guard let disk, let daemon, !unapplied.contains(where: { $0 == daemon.configurationFile }) else { return false }
    return hasLoaded(disk.file) && disk.content?.fingerprint == daemon.fingerprint
  }

  /// The file in force, if this host alone proves which it is.
  var provenFile: ClusterFile? {
    if isCurrent { return disk?.content }
    // The record is written after each load. If it is older than the last load, somebody has reloaded by hand.
    guard let record, !hasLoaded(record.file), record.content?.fingerprint == daemon?.fingerprint else { return nil }
    return record.content
  }

  func keys(of file: ClusterFile) -> StoredKeys? { keyFiles[place.keyPath(file.keyFile)] }
}

/// All hosts that were reached.
struct ClusterState: Sendable {
  /// The keys are the names of the nodes.
  let hosts: [String: HostState]
  /// The file that each daemon runs, where that is known.
  let inForce: [String: ClusterFile]
  /// The hosts whose daemons run, in the order in which to change them: witnesses, standbys, and then masters.
  let running: [HostState]

  init(_ states: [HostState]) {
    let sorted: [HostState] = states.sorted { $0.node < $1.node }
    hosts = Dictionary(sorted.map { ($0.node, $0) }) { first, _ in first }
    let proven: [ClusterFile] = sorted.compactMap(\.provenFile)
    let stored: [ClusterFile] = sorted.compactMap(\.record?.content) + sorted.compactMap(\.disk?.content)
    var inForce: [String: ClusterFile] = [:]
    for host in sorted {
      // The fingerprint leaves out a few settings, so it is the last resort.
      inForce[host.node] = host.provenFile ?? (proven + stored).first { host.daemon?.mayRun($0) == true }
    }
    self.inForce = inForce
    let rank = { (host: HostState) -> (Int, Int, String) in
      (host.place.isWitness ? 0 : 1, host.daemon?.groups.values.count { $0.master == host.node } ?? 0, host.node)
    }
    running = hosts.values.filter { $0.daemon != nil }.sorted { rank($0) < rank($1) }
  }

  /// The running nodes that hear this one.
  func listeners(of node: String) -> [String] {
    running.filter { $0.daemon?.peers[node]?.isAlive == true }.map(\.node)
  }

  /// The node that says it is master of a group.
  func master(of group: String) -> String? { running.last { $0.daemon?.groups[group]?.master == $0.node }?.node }

  /// The key file that a host's daemon uses.
  func keysInUse(on host: HostState) -> StoredKeys? { (inForce[host.node] ?? host.disk?.content).flatMap(host.keys) }
}
