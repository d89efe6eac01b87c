// A penalty that grows with each loss in a row, and is forgotten after a quiet time (RFC 2439 calls it damping).

import Base

/// Counts how often in a row a node has lost a group, and derives the delay of its failback.
package struct Damping: Hashable, Codable, Sendable {
  package private(set) var losses: Int = 0
  private var latest: Instant?

  /// The failback delay after the second loss in a row.
  package static let first: Duration = .seconds(5)
  /// The longest failback delay. The count of losses is reset once the delay has been over for this long.
  package static let longest: Duration = .seconds(300)

  /// The failback delay. It is zero after the first loss, and doubles with each loss after the second.
  package var time: Duration { losses > 1 ? Self.first.doubled(losses - 2, atMost: Self.longest) : .zero }

  /// When the count of losses is reset, unless another loss comes first. Nil if there has been no loss.
  var end: Instant? { latest.map { $0 + time + Self.longest } }

  /// Whether the damping delay has elapsed since the last loss.
  func isPaid(at now: Instant) -> Bool { latest.map { now - $0 >= time } ?? true }

  mutating func note(at now: Instant) {
    if let end, now >= end { losses = 0 }
    losses += 1
    latest = now
  }
}
