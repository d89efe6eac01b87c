// Decides which group each address belongs to while the nodes' configurations disagree, as in a rolling reload that
// renames a group or moves an address to another group.
//
// 1. A served address stays in the group that serves it, so no node takes it under another name.
// 2. An unserved address belongs to the group in which the node with the greatest node address has it.
// 3. The node that serves an address moves it as its own configuration says, once all other nodes agree.
//
// Every node computes the same result from the same reports, so the election works as usual.

import Base
import Settings

struct Assignment {
  struct Result: Hashable {
    /// The group settings to put into effect.
    var groups: [GroupSettings]
    /// For each entry of `groups`, the addresses that the configuration file puts in another group.
    var leaving: [AddressSpans] = []
    /// Maps each group whose addresses peers have under a locally unknown group name to one of those peers.
    var holders: [WireID: Int] = [:]
    /// The groups with an address that a peer serves too, where the peer must yield.
    var contested: Set<WireID> = []
    var disagreements: [Disagreement] = []
  }

  private let file: ClusterSettings
  private let former: ClusterSettings
  private let peers: [AssignedPeer]
  /// This node's first node address. The greater address wins when nodes disagree.
  private let rank: IPAddress
  /// The current group of each address, under its name in the configuration file, and whether this node serves it.
  private var places: [IPAddress: (group: WireID, isHeld: Bool)] = [:]
  private var held: Set<WireID> = []
  /// The groups in this node's configuration file or in its previous settings.
  private var known: Set<WireID>

  /// - Parameters:
  ///   - file: The settings in this node's configuration file.
  ///   - former: The settings that have been in effect so far.
  ///   - isHeld: Whether this node serves the group at a given index of `former`.
  ///   - peers: The assignments of the live peers.
  init(_ file: ClusterSettings, former: ClusterSettings, isHeld: (Int) -> Bool, peers: [(node: Int, PeerAssignment)]) {
    (self.file, self.former) = (file, former)
    rank = file.node.addresses.first ?? IPAddress(v4: 0)
    let names = file.names(of: former.groups, origins: file.origins(in: former.groups))
    known = Set(names + file.groups.map { WireID(name: $0.name) })
    for (index, group) in former.groups.enumerated() {
      let isHeld = isHeld(index)
      if isHeld { held.insert(names[index]) }
      for address in group.virtualAddresses { places[address.address] = (names[index], isHeld) }
    }
    let known = known
    self.peers = peers.map { AssignedPeer($0.node, file, $0.1, known: known) }.sorted { $0.rank > $1.rank }
  }

  func result() -> Result {
    var result = Result(groups: [])
    var members: [WireID: [VirtualAddress]] = [:]
    var moved: [WireID: [IPAddress]] = [:]
    var strays: [WireID: [VirtualAddress]] = [:]
    for group in file.groups {
      let home = WireID(name: group.name)
      var notes = DisagreementNotes(group.name)
      if group.virtualAddresses.isEmpty {
        strays[home] = []
        findRivals(for: group.standIns, of: home, &notes, &result)
      }
      for virtual in group.virtualAddresses {
        let address = virtual.address
        let others = peers.compactMap { $0.placement(of: address) }
        notes.add(address, home, others)
        let (target, holder) = self.group(of: address, home, others)
        if !known.contains(target) {
          strays[home, default: []].append(virtual)
          result.holders[home] = holder
        } else {
          members[target, default: []].append(virtual)
          if target != home { moved[target, default: []].append(address) }
        }
        if holder == nil, others.contains(where: { $0.isMaster && $0.group != target }) {
          result.contested.insert(target)
        }
      }
      result.disagreements += notes.all
    }
    // A group whose addresses all belong to unknown groups of peers keeps its address list, but counts as held by a
    // peer.
    for (home, addresses) in strays where members[home] == nil { members[home] = addresses }
    result.holders = result.holders.filter { members[$0.key] == strays[$0.key] }
    for group in file.groups + retained(members) {
      let id = WireID(name: group.name)
      guard let addresses = members[id] else { continue }
      var group = group
      group.virtualAddresses = addresses
      result.groups.append(group)
      result.leaving.append(AddressSpans(of: moved[id] ?? [], most: Self.mostLeaving))
    }
    return result
  }

  /// Finds peers that serve a VIP-less group's identifying addresses (`standIns`) in another group. Such a group cannot
  /// be served in part, so the whole group waits for the peer.
  private func findRivals(
    for standIns: [IPAddress],
    of home: WireID,
    _ notes: inout DisagreementNotes,
    _ result: inout Result
  ) {
    for address in standIns {
      // The widened address ranges of another group may cover the address too, so the home group is checked first.
      let others: [AssignedPeer.Placement] = peers.compactMap {
        $0.has(address, in: home) ? nil : $0.placement(of: address)
      }
      notes.add(address, home, others)
      guard let rival = others.first(where: { $0.isMaster && $0.group != home }) else { continue }
      if held.contains(home), rival.rank < rank {
        result.contested.insert(home)
      } else {
        result.holders[home] = rival.node
      }
    }
  }

  /// The maximum number of address ranges used to report the addresses that are leaving a group.
  private static let mostLeaving = 4

  /// Returns the group that an address belongs to, and the peer that serves the address in that group, if any.
  private func group(of address: IPAddress, _ home: WireID, _ others: [AssignedPeer.Placement]) -> (
    WireID, holder: Int?
  ) {
    let server = others.first(where: \.isMaster)
    if let own = places[address], own.isHeld, server.map({ $0.rank < rank || $0.group == own.group }) ?? true {
      return (own.group == home || !mayMove(address, to: home, others) ? own.group : home, nil)
    }
    if let server { return (server.group, server.node) }
    guard let first = others.first, first.rank > rank, known.contains(first.group) else { return (home, nil) }
    // The peer may have kept the address in the old group only because this node was serving it there a moment ago.
    return (first.isLeaving && held.contains(first.group) ? home : first.group, nil)
  }

  /// Whether an address that this node serves can move to its configured group: all peers must configure it there, and
  /// that group's master must know the address.
  private func mayMove(_ address: IPAddress, to home: WireID, _ others: [AssignedPeer.Placement]) -> Bool {
    others.allSatisfy { $0.isLeaving != ($0.group == home) }
      && (held.contains(home) || peers.allSatisfy { !$0.holds(home) || $0.placement(of: address) != nil })
  }

  /// Returns the groups that were removed from the configuration but still have addresses. Their probes do not run.
  private func retained(_ members: [WireID: [VirtualAddress]]) -> [GroupSettings] {
    let present = Set(file.groups.map { WireID(name: $0.name) })
    return former.groups.compactMap { group in
      let id = WireID(name: group.name)
      guard !present.contains(id), members[id] != nil else { return nil }
      var group = group
      (group.probes, group.rule) = ([], nil)
      group.priorities = file.nodes.map { node in
        former.nodes.firstIndex { $0.name == node.name }.flatMap { group.priorities[$0] }
      }
      return group
    }
  }
}

extension ClusterSettings {
  /// The new ids of the former groups. A removed group takes the id of the first new group that continues it.
  func names(of former: [GroupSettings], origins: [Int?]) -> [WireID] {
    var ids = former.map { WireID(name: $0.name) }
    var isNamed = [Bool](repeating: false, count: former.count)
    for case (let index, let origin?) in origins.enumerated() where groups[index].name == former[origin].name {
      isNamed[origin] = true
    }
    for case (let index, let origin?) in origins.enumerated() where !isNamed[origin] {
      (ids[origin], isNamed[origin]) = (WireID(name: groups[index].name), true)
    }
    return ids
  }
}
