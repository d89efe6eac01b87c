/// Whether frames have reached a master while it did not hear the receiver.
package struct Reception: Hashable, Codable, Sendable {
  package let hadTraffic: Bool
  /// Whether it became master in that silence, and has received nothing.
  package let isUnreached: Bool
  /// Whether it still receives nothing.
  package let isDeaf: Bool
  /// Counts its rounds of announcements, and wraps around.
  package let announcements: UInt8

  package init(hadTraffic: Bool, isUnreached: Bool, isDeaf: Bool, announcements: UInt8) {
    self.hadTraffic = hadTraffic
    self.isUnreached = isUnreached
    self.isDeaf = isDeaf
    self.announcements = announcements
  }
}
