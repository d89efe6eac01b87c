// What is wrong on other nodes or between nodes, as their heartbeats tell it.

import Base

extension StatusReport {
  /// Peers that do not hear this node or have refused their file, and keys that differ: a sentence each.
  package var nodeNotes: [String] {
    var notes: [String] = []
    for peer in nodes where !peer.isHere {
      if peer.hearsUs == false {
        notes.append(
          "\(peer.name) does not receive the heartbeats of \(node); check the firewalls in that direction, and the keys"
        )
      }
      if peer.fileRefused == true {
        notes.append("\(peer.name) has refused its configuration file; `baton status` there says why")
      }
      for id in peer.conflictingKeyIDs ?? [] {
        notes.append(
          "key \(id) has different secrets on \(node) and \(peer.name); copy one key file to all nodes, and reload"
        )
      }
    }
    return notes + nodes.compactMap(missingKeyNote)
  }

  /// That a node lacks a key with which others would sign. A key further down is only the first step of a rotation.
  private func missingKeyNote(_ lacking: NodeReport) -> String? {
    guard let own = lacking.keyIDs, own.count < NodeReport.mostKeys else { return nil }
    for other in nodes {
      guard let first = other.keyIDs?.first, !own.contains(first) else { continue }
      return "\(lacking.name) lacks key \(first), so \(other.name) cannot sign with it yet; "
        + "add it to the key file of \(lacking.name), and reload there"
    }
    return nil
  }
}

extension NodeReport {
  /// That it is in maintenance, and until when if that is known.
  package func maintenanceNote(at time: Timestamp) -> String? {
    guard maintenance else { return nil }
    return "\(name) is in maintenance"
      + (maintenanceUntil.map { " until \($0), \(max($0 - time, .zero).readable) from now" } ?? "")
  }
}
