/// The part that a database server plays in its replication. The server or its manager decides it; a probe only asks.
package enum DatabaseRole: String, Codable, Hashable, Sendable, CaseIterable {
  case primary
  case replica
}
