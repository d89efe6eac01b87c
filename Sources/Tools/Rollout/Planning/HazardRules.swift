// A hazard stops a rollout only if the rollout introduces it, so that a broken cluster can always be repaired.

import ConfigFile
import Settings

/// Compares the hazards of the new file with those in force. Pure.
struct HazardRules {
  let cluster: ClusterState
  let target: ClusterFile
  /// By node, under the new file.
  let coming: [String: [Hazard]]
  /// By node, under the file that it runs; no entry if it is stopped, or that file is not known.
  let present: [String: [Hazard]]

  func introduces(_ hazard: Hazard, on node: String) -> Bool {
    let daemon: DaemonState? = cluster.hosts[node]?.daemon
    let isPresent: Bool? = daemon == nil ? false : present[node]?.contains(hazard)
    switch hazard {
    case .takenAddress: return true
    case .missingResource: return isPresent == false
    case .unusableAddress(let address, let interface): return !(isPresent ?? (daemon?.addresses[address] == interface))
    case .blockedPath(_, let peer):
      let peers: Set<String> = peer.map { [$0] } ?? target.names.subtracting([node])
      return peers.contains { isCut(node, from: $0, in: target, by: coming) && !wasCut(node, from: $0) }
    }
  }

  private func wasCut(_ node: String, from peer: String) -> Bool {
    // A firewall against a stopped peer does its harm when that peer starts.
    let isStarting: Bool = cluster.hosts[peer].map { $0.daemon == nil } ?? false
    guard !isStarting, cluster.hosts[node]?.daemon?.peers[peer] != nil else { return false }
    guard present[node] != nil, let file = cluster.inForce[node] else { return true }
    return isCut(node, from: peer, in: file, by: present)
  }

  /// One open path is enough to prevent two masters.
  private func isCut(_ node: String, from peer: String, in file: ClusterFile, by hazards: [String: [Hazard]]) -> Bool {
    let blocks = { (end: String, other: String, index: Int) -> Bool in
      let own: [Hazard] = hazards[end] ?? []
      return own.contains(.blockedPath(index: index, peer: other))
        || own.contains(.blockedPath(index: index, peer: nil))
    }
    let paths: Int = [node, peer].compactMap { file.node($0)?.addresses.count }.min() ?? 0
    return (0..<paths).allSatisfy { blocks(node, peer, $0) || blocks(peer, node, $0) }
  }
}
