// A node remembers its configuration files across restarts. Docs/Design/Election.md#outdated-files

import Base
import Settings

/// The names of the properties are keys of the state file.
package struct FileHistory: Hashable, Codable, Sendable {
  /// The fingerprint of the file in force.
  private(set) var current: UInt64?
  /// The fingerprints of its predecessors, oldest first.
  private(set) var replaced: [UInt64] = []
  /// Nil unless the file in force is outdated.
  var outdated: OutdatedFile?
  /// The peers that have not been heard with the file in force since it was changed on this host. Their word does not
  /// make it outdated, since they may still have the file that the operator is rolling back.
  private var pending: [WireID]?

  static let mostReplaced: Int = 32

  package init() {}

  /// Records the file that a start or a reload has put in force.
  package mutating func load(_ fingerprint: UInt64, peers: [WireID]) {
    guard fingerprint != current else { return }
    // Without a state file, nothing shows that the file has changed.
    pending = current == nil ? nil : peers
    if let current { replaced.append(current) }
    replaced.removeAll { $0 == fingerprint }
    replaced.removeFirst(max(replaced.count - Self.mostReplaced, 0))
    current = fingerprint
    outdated = nil
  }

  /// Whether the file has changed on this host, and the peer has not been heard with it since.
  func isAhead(of peer: WireID) -> Bool { pending?.contains(peer) == true }

  /// Records that a peer runs the file in force.
  mutating func noteAgreement(of peer: WireID) {
    if isAhead(of: peer) { pending?.removeAll { $0 == peer } }
  }
}

/// An outdated node's record of the file that has replaced its own.
package struct OutdatedFile: Hashable, Codable, Sendable {
  /// The name of the master that has the newer file.
  package let replacedOn: String
  /// The addresses of that file.
  let kept: AddressSpans

  /// The addresses of `file` that no group of the newer file has.
  func removed(from file: ClusterSettings) -> [IPAddress] {
    file.groups.flatMap(\.identifyingAddresses).filter { !kept.contains($0) }
  }

  /// Returns `file` without the removed VIPs.
  func restricting(_ file: ClusterSettings) -> ClusterSettings {
    var rest: ClusterSettings = file
    for (index, group) in file.groups.enumerated() {
      let all = Set<IPAddress>(group.identifyingAddresses)
      let gone: Set<IPAddress> = all.filter { !kept.contains($0) }
      guard !gone.isEmpty else { continue }
      if gone == all {
        // The group may only have been renumbered, and then a failover between the others needs this node's vote.
        rest.groups[index].priorities[file.here] = nil
      } else {
        rest.groups[index].virtualAddresses.removeAll { gone.contains($0.address) }
        rest.groups[index].routes.removeAll { route in route.source.map { gone.contains($0) } ?? false }
      }
    }
    return rest
  }
}
