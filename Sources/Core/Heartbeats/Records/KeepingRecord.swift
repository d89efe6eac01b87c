// The record that decides which node may keep a group while all nodes are unhealthy.

/// One node's claim to a group for which no node is eligible.
package struct KeepingRecord: Hashable, Codable, Sendable {
  /// The last term in which the node was master; 0 if it never was.
  package var lastTerm: UInt64
  /// Whether the node has been unhealthy together with a master that it heard, or has been that master. Its failure is
  /// then no sign that it is cut off, so it may take over.
  package var isEntitled: Bool
  /// Whether its service is healthy, and only its host lacks disk space or its network. Such a node is entitled too.
  package var isLastResort: Bool = false

  package init(lastTerm: UInt64 = 0, isEntitled: Bool = false) {
    (self.lastTerm, self.isEntitled) = (lastTerm, isEntitled)
  }
}
