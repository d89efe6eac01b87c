// When a master tells the neighbours where its addresses are: a burst after taking over, because any one frame may be
// lost or ignored (a Linux neighbour ignores a change within a second of the last), then a refresh from time to time.

import Base
import Settings

/// The schedule of a master's gratuitous ARP and unsolicited neighbour advertisements.
package struct Announcements: Hashable, Codable, Sendable {
  private let start: Instant
  private let settings: AnnouncementSettings
  private var sent = 0

  /// Creates a schedule whose initial burst of announcements begins at `start`.
  package init(from start: Instant, _ settings: AnnouncementSettings = AnnouncementSettings()) {
    (self.start, self.settings) = (start, settings)
  }

  /// When the next round is due.
  package var next: Instant { start + settings.time(ofRound: sent) }

  package var isFirst: Bool { sent == 0 }

  /// Whether a round is due; if so, it counts as sent. Rounds that were missed are not made up for.
  package mutating func takeDue(at now: Instant) -> Bool {
    guard now >= next else { return false }
    while now >= next { sent += 1 }
    return true
  }
}
