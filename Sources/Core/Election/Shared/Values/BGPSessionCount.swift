/// The sessions with this host's configured routers.
package struct BGPSessionCount: Hashable, Codable, Sendable {
  package let established: Int
  package let down: Int
  /// How many of the established ones have been silent for two keepalive intervals.
  package let silent: Int
  /// Whether a reload has added or reset all that are down.
  package let isRenewing: Bool

  package init(established: Int = 0, down: Int = 0, silent: Int = 0, isRenewing: Bool = false) {
    (self.established, self.down, self.silent, self.isRenewing) = (established, down, silent, isRenewing)
  }
}
