import Base

/// A former master that lets its open connections finish. `ServerDrainReport` is about a real server instead.
package struct DrainingReport: Codable, Hashable, Sendable {
  /// How many are still open; nil until they have been counted.
  @Nullable package var connections: Int?
  /// The time until the remaining connections are reset.
  package var remainingMilliseconds: Int64

  package init(connections: Int?, remainingMilliseconds: Int64) {
    self.connections = connections
    self.remainingMilliseconds = remainingMilliseconds
  }

  /// `alpha is draining 3 connections of web, for at most 29 s more`; nil when none is open.
  ///
  /// - Parameter group: Nil where the reader knows which one is meant.
  package func note(node: String, group: String? = nil) -> String? {
    guard connections != 0 else { return nil }
    let what: String = connections.map { counted($0, "connection") } ?? "its connections"
    let rest: Duration = .seconds((min(max(remainingMilliseconds, 1), .max - 999) + 999) / 1000)
    return "\(node) is draining \(what)\(group.map { " of \($0)" } ?? ""), for at most \(rest.readable) more"
  }
}

/// The connections that a former master has just reset, at the end of a drain or in place of one.
package struct DrainLossReport: Codable, Hashable, Sendable {
  /// Nil if they were not counted.
  @Nullable package var connections: Int?
  package var cause: String

  package init(connections: Int?, cause: String) {
    self.connections = connections
    self.cause = cause
  }

  /// `alpha reset 3 connections of web: the drain time is over`
  package func note(node: String, group: String) -> String {
    guard let connections else {
      return "\(node) resets the connections of \(group) instead of draining them: \(cause)"
    }
    return "\(node) reset \(counted(connections, "connection")) of \(group): \(cause)"
  }
}

extension GroupReport {
  /// The drain of one node; nil when it has none, or is not heard.
  package func draining(on node: String) -> DrainingReport? { nodes.first { $0.node == node }?.draining }

  /// A sentence for each node that has connections to drain.
  package var drainingNotes: [String] { nodes.compactMap { $0.draining?.note(node: $0.node) } }
}
