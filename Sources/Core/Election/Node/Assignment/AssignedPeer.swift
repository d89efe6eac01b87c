// Another node's assignment in the words of this one: a group that has another name there, and the same addresses, is
// the same group.

import Base
import Settings

/// Where another live node has addresses.
struct AssignedPeer {
  /// Where it has one.
  struct Placement {
    let node: Int
    /// The node's first address, which decides between nodes.
    let rank: IPAddress
    /// The group, by its name here if it has one.
    let group: WireID
    /// Whether the group has another name there.
    let isRenamed: Bool
    let isMaster: Bool
    /// Whether the node's configuration has the address in another group.
    let isLeaving: Bool
  }

  let rank: IPAddress
  private let node: Int
  private let assignment: PeerAssignment
  /// Its groups as master, and the others. An address that moves between groups counts where it is served.
  private let held: AddressIndex
  private let others: AddressIndex
  /// The names here of groups that have others there.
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

  /// Where the node has an address; nil when it has not.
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
