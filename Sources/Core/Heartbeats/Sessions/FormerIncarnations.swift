// Incarnations of a peer that are over. Their heartbeats are replays, and need no challenge.

/// The boot ids of the last few, as far as this node knows them.
struct FormerIncarnations: Hashable, Codable, Sendable {
  private var bootIDs: [UInt64] = []

  /// So many are remembered; an older one has to prove itself again, and cannot.
  static let capacity = 16

  func contains(_ bootID: UInt64) -> Bool { bootIDs.contains(bootID) }

  mutating func add(_ bootID: UInt64) {
    remove(bootID)
    if bootIDs.count == Self.capacity { bootIDs.removeFirst() }
    bootIDs.append(bootID)
  }

  /// An incarnation can return if its host is restored to an earlier state.
  mutating func remove(_ bootID: UInt64) { bootIDs.removeAll { $0 == bootID } }
}
