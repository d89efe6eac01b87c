// A penalty that grows with each loss in a row, and is forgotten after a quiet time (RFC 2439 calls it damping).

import Base

/// A row of losses, and the wait that it costs.
package struct Damping: Hashable, Codable, Sendable {
  package private(set) var losses: Int = 0
  private var latest: Instant?

  /// The wait after the second loss in a row.
  package static let first: Duration = .seconds(5)
  /// The longest wait. A row ends when its wait has been exceeded by as much.
  package static let longest: Duration = .seconds(300)

  /// The first loss costs nothing, and each after the second doubles the wait.
  package var time: Duration { losses > 1 ? Self.first.doubled(losses - 2, atMost: Self.longest) : .zero }

  /// When the row ends, unless another loss comes; nil without a loss.
  var end: Instant? { latest.map { $0 + time + Self.longest } }

  /// Whether the wait has passed since the last loss.
  func isPaid(at now: Instant) -> Bool { latest.map { now - $0 >= time } ?? true }

  mutating func note(at now: Instant) {
    if let end, now >= end { losses = 0 }
    losses += 1
    latest = now
  }
}
