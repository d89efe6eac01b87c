// The earliest of many moments, each of which may change at any time. They play a tournament: the winner of each match
// is the earlier one, and a moment that changes has only the matches on its own way to the top played again.

import Base

/// Moments by position, and the earliest of them.
struct Deadlines: Hashable, Codable, Sendable {
  /// The match at `n` is between those at `2n` and `2n + 1`, and the last is at 1. The moments follow the matches.
  private var winners: [Instant]
  private let count: Int
  private static let never = Instant(nanoseconds: .max)

  /// So many positions, none of which waits for anything.
  init(count: Int) {
    self.count = count
    winners = Array(repeating: Self.never, count: max(count * 2, 2))
  }

  /// Nil when no deadline is set.
  var earliest: Instant? { winners[1] == Self.never ? nil : winners[1] }

  /// Sets the moment at a position; nil for none.
  mutating func set(_ position: Int, to moment: Instant?) {
    var index = count + position
    winners[index] = moment ?? Self.never
    while index > 1 {
      index /= 2
      let winner = min(winners[index * 2], winners[index * 2 + 1])
      if winners[index] == winner { return }
      winners[index] = winner
    }
  }

  /// The positions whose moment has come, in order.
  func due(by now: Instant) -> [Int] {
    guard let earliest, earliest <= now else { return [] }
    var due: [Int] = []
    var matches = [1]
    while let index = matches.popLast() {
      guard winners[index] <= now else { continue }
      if index >= count { due.append(index - count) } else { matches += [index * 2, index * 2 + 1] }
    }
    return due.sorted()
  }
}
