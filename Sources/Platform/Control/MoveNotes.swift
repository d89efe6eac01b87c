// Notes on blocked moves and unserved VIPs.

import Base

extension GroupReport {
  /// The VIPs to show beside the master: all but those that its configuration lacks.
  package var listedAddresses: [VirtualAddressReport] { virtualAddresses.filter { $0.unserved != true } }

  /// The standbys that a handover, maintenance or failback may go to, since they would serve all that the master does.
  package var successors: [GroupNodeReport] {
    let lacking: (GroupNodeReport) -> Int = { ($0.lacking ?? 0) + ($0.unrouted ?? 0) }
    let ofMaster: Int = nodes.first { $0.node == master }.map(lacking) ?? 0
    return standbys.filter { $0.missingAddresses == nil && lacking($0) <= ofMaster }
  }

  /// The nodes that clients would reach without this one. With anycast, only those that serve already, and as fully.
  package func cover(for node: String) -> [String] {
    let own: GroupNodeReport? = nodes.first { $0.node == node }
    let servers: [GroupNodeReport] = nodes.filter {
      $0.node != node && $0.state == .master && $0.eligible == true && $0.lacking ?? 0 <= own?.lacking ?? 0
    }
    return (isAnycast ? servers : standbys).filter { $0.unrouted ?? 0 <= own?.unrouted ?? 0 }.map(\.node)
  }

  /// The VIPs that no node serves, and those that a failover would lose.
  package var addressNotes: [String] {
    guard let master, !isAnycast else { return [] }
    var notes: [String] = []
    let unserved: [String] = virtualAddresses.filter { $0.unserved == true }.map(\.address)
    if !unserved.isEmpty {
      notes.append(
        "nobody serves \(abridged(unserved, to: Self.mostNamed)), "
          + "which the configuration of master \(master) lacks: use the same configuration on all nodes"
      )
    }
    // The master itself names them among its warnings.
    if state != .master, let lacking = nodes.first(where: { $0.node == master })?.lacking, lacking > 0 {
      notes.append(
        "nobody serves \(counted(lacking, "VIP")) that master \(master) cannot use: see `baton status` there"
      )
    }
    return notes
      + nodes.compactMap { node in
        node.missingAddresses.map {
          "the configuration of \(node.node) lacks \($0): no planned move goes there, and a failover loses VIPs"
        }
      }
  }

  /// What is under way or held back between the nodes, and is no fault.
  package var moveNotes: [String] { rideThroughNotes + drainingNotes + failbackNotes }

  /// That a better node does not take the group back, and how to end that. It is what the operator asked for, and no warning.
  package var failbackNotes: [String] {
    if let move = pendingMove, !move.isUrgent { return [move.note(group: name)] }
    return nodes.filter { $0.failbackHeld == true }.map { node in
      let way: String =
        safety == "vrrp" ? "a handover on the master" : "`baton handover \(name) --to \(node.node)`"
      return "failback to \(node.node) is held after a manual handover; \(way) moves it back"
    }
  }

  private static let mostNamed: Int = 4
}
