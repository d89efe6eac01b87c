/// The numbers of this host's configured BGP sessions, by state.
package struct BGPSessionCount: Hashable, Codable, Sendable {
  package let established: Int
  package let down: Int
  /// The number of established BGP sessions whose router has been silent for two keepalive intervals.
  package let silent: Int
  /// Whether all BGP sessions that are down were added or reset by a reload.
  package let isRenewing: Bool

  package init(established: Int = 0, down: Int = 0, silent: Int = 0, isRenewing: Bool = false) {
    (self.established, self.down, self.silent, self.isRenewing) = (established, down, silent, isRenewing)
  }
}
