// When a master tells the neighbours where its addresses are: a burst after taking over, because any one frame may be
// lost or ignored (a Linux neighbour ignores a change within a second of the last), then a refresh from time to time.

import Base

/// How the neighbours are told where a group's addresses are.
package struct AnnouncementSettings: Hashable, Codable, Sendable {
  /// How many rounds a burst has.
  package var count = 5
  /// The time between them; nil for pauses that grow.
  package var interval: Duration?
  /// The time between rounds after the burst.
  package var refresh: Duration = .seconds(60)
  /// The interfaces on which the neighbours are told; where there are none, that of each address.
  package var interfaces: [String] = []

  package init() {}

  /// When the rounds with growing pauses are due after the start. More of them follow like the last.
  private static let growing: [Duration] = [
    .zero, .milliseconds(200), .milliseconds(1100), .milliseconds(2200), .seconds(5),
  ]

  /// When a round is due after the start of its burst.
  func time(ofRound round: Int) -> Duration {
    let last = min(round, count - 1)
    let start =
      interval.map { $0 * last }
      ?? (last < Self.growing.count ? Self.growing[last] : .seconds(5) * (last - Self.growing.count + 2))
    return start + refresh * (round - last)
  }
}

/// The schedule of announcements while a group is held.
package struct Announcements: Hashable, Codable, Sendable {
  private let start: Instant
  private let settings: AnnouncementSettings
  private var sent = 0

  /// A burst that begins at a given time.
  package init(from start: Instant, _ settings: AnnouncementSettings = AnnouncementSettings()) {
    (self.start, self.settings) = (start, settings)
  }

  /// When the next round is due.
  package var next: Instant { start + settings.time(ofRound: sent) }

  /// Whether no round was sent yet.
  package var isFirst: Bool { sent == 0 }

  /// Whether a round is due; if so, it counts as sent. Rounds that were missed are not made up for.
  package mutating func takeDue(at now: Instant) -> Bool {
    guard now >= next else { return false }
    while now >= next { sent += 1 }
    return true
  }
}
