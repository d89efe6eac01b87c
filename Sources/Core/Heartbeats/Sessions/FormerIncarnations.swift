// Remembers a peer's ended incarnations. Their heartbeats are replays, and are dropped without a challenge.

/// The boot ids of a peer's last few ended incarnations.
struct FormerIncarnations: Hashable, Codable, Sendable {
  private var bootIDs: [UInt64] = []

  /// The number of boot ids remembered. A replay from an older incarnation is challenged, and fails the challenge.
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
