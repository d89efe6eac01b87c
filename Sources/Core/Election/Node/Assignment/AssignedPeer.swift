// Translates a peer's assignment of VIPs to groups into this node's group names. A peer's group that has another name
// but the same addresses counts as the same group.

import Base
import Settings

/// Tells in which group a live peer has each address.
struct AssignedPeer {
  /// The group in which a peer has one address, and the peer's state in that group.
  struct Placement {
    let node: Int
    /// The peer's first node address. The greater address wins when nodes disagree.
    let rank: IPAddress
    /// The group's local id, or the peer's id if this node has no matching group.
    let group: WireID
    /// Whether the peer knows the group under another name.
    let isRenamed: Bool
    let isMaster: Bool
    /// Whether the node's configuration has the address in another group.
    let isLeaving: Bool
  }

  let rank: IPAddress
  private let node: Int
  private let assignment: PeerAssignment
  /// The peer's addresses in the groups that it is master of (`held`) and in its other groups. An address that is
  /// moving between groups counts for the group that serves it.
  private let held: AddressIndex
  private let others: AddressIndex
  /// Maps the peer's group ids to the local ids, for groups whose names differ.
  private let names: [WireID: WireID]

  init(_ node: Int, _ file: ClusterSettings, _ assignment: PeerAssignment, known: Set<WireID>) {
    (self.node, self.assignment) = (node, assignment)
    rank = file.nodes[node].addresses.first ?? IPAddress(v4: 0)
    held = AddressIndex(assignment.entries.filter(\.value.isMaster))
    others = AddressIndex(assignment.entries.filter { !$0.value.isMaster })
    let unknown = assignment.entries.filter { !known.contains($0.key) }
    guard !unknown.isEmpty else {
      names = [:]
      return
    }
    let missing = file.groups.filter { assignment.entries[WireID(name: $0.name)] == nil }
    let owners = Dictionary(
      missing.map { (AddressSpans(identifying: $0), WireID(name: $0.name)) },
      uniquingKeysWith: { first, _ in first }
    )
    names = unknown.compactMapValues { owners[$0.addresses] }
  }

  /// Returns the group in which the peer has the address, or nil if the peer does not have the address.
  func placement(of address: IPAddress) -> Placement? {
    guard let id = held.group(of: address) ?? others.group(of: address), let entry = assignment.entries[id] else {
      return nil
    }
    return Placement(
      node: node,
      rank: rank,
      group: names[id] ?? id,
      isRenamed: names[id] != nil,
      isMaster: entry.isMaster,
      isLeaving: entry.leaving.contains(address)
    )
  }

  func has(_ address: IPAddress, in group: WireID) -> Bool {
    assignment.entries[group]?.addresses.contains(address) ?? false
  }

  func holds(_ group: WireID) -> Bool {
    assignment.entries[group]?.isMaster ?? assignment.entries.contains { $0.value.isMaster && names[$0.key] == group }
  }
}

/// Collects the disagreements about one group.
struct DisagreementNotes {
  private(set) var all: [Disagreement] = []
  private let group: String

  init(_ group: String) { self.group = group }

  mutating func add(_ address: IPAddress, _ home: WireID, _ places: [AssignedPeer.Placement]) {
    for place in places where place.isRenamed || place.isLeaving == (place.group == home) {
      if let index = all.firstIndex(where: { $0.node == place.node }) {
        all[index].count += 1
      } else {
        all.append(Disagreement(group: group, node: place.node, address: address))
      }
    }
  }
}
