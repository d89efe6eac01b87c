// A hazard stops a rollout only if the rollout introduces it, so that a broken cluster can always be repaired.

import ConfigFile
import Settings

/// Compares the hazards of the new file with those in force. Pure.
struct HazardRules {
  let cluster: ClusterState
  let target: ClusterFile
  /// By node, under the new file.
  let coming: [String: Set<Hazard>]
  /// By node, under the file that it runs; no entry if it is stopped, or that file is not known.
  let present: [String: Set<Hazard>]

  func introduces(_ hazard: Hazard, on node: String) -> Bool {
    let daemon: DaemonState? = cluster.hosts[node]?.daemon
    let isPresent: Bool? = daemon == nil ? false : present[node]?.contains(hazard)
    switch hazard {
    case .takenAddress: return true
    case .missingResource: return isPresent == false
    case .unusableAddress(let address, let interface): return !(isPresent ?? (daemon?.addresses[address] == interface))
    case .strayAddress: return !replaced(by: hazard, on: node).isEmpty
    case .blockedPath(_, let peer):
      let peers: Set<String> = peer.map { [$0] } ?? target.names.subtracting([node])
      return peers.contains { isCut(node, from: $0, in: target, by: coming) && !wasCut(node, from: $0) }
    }
  }

  /// The VIPs in a network of their interface that a node gives up while it gains one in no network. That looks like a
  /// typo, whereas merely adding such a VIP takes nothing from clients.
  func replaced(by hazard: Hazard, on node: String) -> [String] {
    guard case .strayAddress(let stray, let interface) = hazard, let old = cluster.hosts[node]?.daemon?.addresses,
      old[stray] != interface
    else { return [] }
    let kept: Set<String> = Set(target.addresses).subtracting([stray])
    // Any host's warning counts, since the master has a route to the network of each VIP that it holds.
    let known = Set<Hazard>(present.values.joined())
    return old.filter { (address: String, interface: String) -> Bool in
      !kept.contains(address) && !known.contains(.strayAddress(address: address, interface: interface))
        && !known.contains(.unusableAddress(address: address, interface: interface))
    }.map(\.key)
  }

  private func wasCut(_ node: String, from peer: String) -> Bool {
    // A firewall against a stopped peer does its harm when that peer starts.
    let isStarting: Bool = cluster.hosts[peer].map { $0.daemon == nil } ?? false
    guard !isStarting, cluster.hosts[node]?.daemon?.peers[peer] != nil else { return false }
    guard present[node] != nil, let file = cluster.inForce[node] else { return true }
    return isCut(node, from: peer, in: file, by: present)
  }

  /// One open path is enough to prevent two masters.
  private func isCut(_ node: String, from peer: String, in file: ClusterFile, by hazards: [String: Set<Hazard>]) -> Bool
  {
    let blocks = { (end: String, other: String, index: Int) -> Bool in
      let own: Set<Hazard> = hazards[end] ?? []
      return own.contains(.blockedPath(index: index, peer: other))
        || own.contains(.blockedPath(index: index, peer: nil))
    }
    let paths: Int = [node, peer].compactMap { file.node($0)?.addresses.count }.min() ?? 0
    return (0..<paths).allSatisfy { blocks(node, peer, $0) || blocks(peer, node, $0) }
  }
}
