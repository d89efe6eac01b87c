/// A database server's replication role. The server or its cluster manager decides it; a probe only reads it.
package enum DatabaseRole: String, Codable, Hashable, Sendable, CaseIterable {
  case primary
  case replica

  package var evidenceRole: RoleEvidence.Role { self == .primary ? .primary : .replica }

  /// Returns the probe result for a server in this role, which is a failure if another role is expected.
  func verdict(expecting role: DatabaseRole?) -> DialogueProgress {
    let said: String = self == .primary ? "it is the primary" : "it is a replica"
    return .complete(fault: role == nil || role == self ? nil : .wrongRole(said), said: said)
  }
}
