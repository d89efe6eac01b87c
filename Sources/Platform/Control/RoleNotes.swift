// In a group that follows a database, all nodes with the other role are in the state `fault`. That is how it should be, and
// reports do not warn of it. They do warn of two primaries, and of a former one.

extension GroupReport {
  /// The nodes that would take the group over once their database is promoted.
  package var replicas: [GroupNodeReport] { nodes.filter { $0.otherRole == "replica" } }

  /// The role of a node's database, where only that keeps the node from the group.
  package func otherRole(of node: String) -> String? { nodes.first { $0.node == node }?.otherRole }

  /// What status and log say of several primaries.
  package static func conflictNote(_ nodes: [String]) -> String {
    "two primaries: the databases on \(nodes.joined(separator: " and ")) accept writes"
  }

  /// Two primaries, and former ones, with the ways out.
  package var primaryFindings: [Finding] {
    // A server that is down may come back as a replica, which ends the matter.
    let former: [GroupNodeReport] = nodes.filter { $0.supersededBy != nil && primaries?.contains($0.node) == true }
    let notes: [String] = former.map { node in
      "the database on \(node.node) is superseded by the primary on \(node.supersededBy ?? ""), and "
        + (node.node == master
          ? "still has the VIPs, which `baton handover \(name)` moves for good" : "does not get the VIPs")
        + "; make it a replica, make the other replicate from it, or run `baton handover \(name) --to \(node.node) --force`"
    }
    guard primaryConflict == true, let primaries else { return notes.map { Finding(severity: .warning, text: $0) } }
    let unknown: String =
      "nothing shows which was promoted later; make one a replica, "
      + "or name the true primary with `baton handover \(name) --to NODE --force`"
    let texts: [String] = [Self.conflictNote(primaries)] + (notes.isEmpty ? [unknown] : notes)
    return [Finding(severity: .bad, text: texts.joined(separator: "; "))]
  }
}
