/// The part that a database server plays in its replication. The server or its manager decides it; a probe only asks.
package enum DatabaseRole: String, Codable, Hashable, Sendable, CaseIterable {
  case primary
  case replica

  package var evidenceRole: RoleEvidence.Role { self == .primary ? .primary : .replica }

  /// The verdict on a server that was found in this role.
  func verdict(expecting role: DatabaseRole?) -> DialogueProgress {
    let said: String = self == .primary ? "it is the primary" : "it is a replica"
    return .complete(fault: role == nil || role == self ? nil : .wrongRole(said), said: said)
  }
}
