// In a group that follows a database, all nodes with the other role are in the state `fault`. That is how it should be, and
// reports do not warn of it.

extension GroupReport {
  /// The nodes that would take the group over once their database is promoted.
  package var replicas: [GroupNodeReport] { nodes.filter { $0.otherRole == "replica" } }

  /// The role of a node's database, where only that keeps the node from the group.
  package func otherRole(of node: String) -> String? { nodes.first { $0.node == node }?.otherRole }
}
