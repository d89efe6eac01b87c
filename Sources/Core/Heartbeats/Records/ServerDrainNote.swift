import Base

/// The latest `baton drain` that the sender knows of for one real server.
package struct ServerDrainNote: Hashable, Codable, Sendable {
  /// A hash of the names of group, service and server.
  package let server: UInt64
  /// Of two commands for a server, the one with the higher revision holds.
  package let revision: UInt64
  /// How long the drain still lasts: zero once it has ended, and nil if it has no end.
  package let left: Duration?
  /// Whether the sender only confirms the receiver's note, and wants no reply.
  package let isReply: Bool

  package init(server: UInt64, revision: UInt64, left: Duration?, isReply: Bool) {
    (self.server, self.revision, self.isReply) = (server, revision, isReply)
    self.left = left.map { min(max($0, .zero), .milliseconds(Self.mostMilliseconds)) }
  }

  /// About 35 years, which no sum of clock readings overflows with.
  package static let mostMilliseconds: Int64 = 1 << 40
  package static let encodedSize: Int = 3 + 25
}
