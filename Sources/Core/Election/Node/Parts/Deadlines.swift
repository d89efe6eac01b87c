// A tournament tree that finds the earliest of many deadlines. Each inner node holds the earlier of its two children,
// so changing a deadline updates only the path from its leaf to the root.

import Base

/// A fixed number of optional deadlines, addressed by index, with fast access to the earliest.
struct Deadlines: Hashable, Codable, Sendable {
  /// The tree as an array: element `n` is the minimum of elements `2n` and `2n + 1`. The root is at 1, and the leaves
  /// start at `count`.
  private var winners: [Instant]
  private let count: Int
  private static let never = Instant(nanoseconds: .max)

  /// Creates `count` slots with no deadline set.
  init(count: Int) {
    self.count = count
    winners = Array(repeating: Self.never, count: max(count * 2, 2))
  }

  /// Nil when no deadline is set.
  var earliest: Instant? { winners[1] == Self.never ? nil : winners[1] }

  /// Sets the deadline at an index, or clears it if `moment` is nil.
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

  /// Returns the indices whose deadlines have been reached, in ascending order.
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
