// Gratuitous ARP and unsolicited neighbour advertisements: a burst after a takeover, then a refresh from time to time.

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
  package func time(ofRound round: Int) -> Duration {
    let last = min(round, count - 1)
    let start =
      interval.map { $0 * last }
      ?? (last < Self.growing.count ? Self.growing[last] : .seconds(5) * (last - Self.growing.count + 2))
    return start + refresh * (round - last)
  }
}
