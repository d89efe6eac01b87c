// The size of a finding, and the bound of an exception.

import Base

/// A time, a number of moves, or both.
package struct Extent: Hashable, Sendable, CustomStringConvertible {
  var time: Duration?
  var moves: Int?

  /// The time of something that has not ended when the judge stops watching.
  static let forever: Duration = .seconds(Int32.max)

  func covers(_ other: Extent) -> Bool { other.time ?? .zero <= time ?? .zero && other.moves ?? 0 <= moves ?? 0 }

  mutating func widen(to other: Extent) {
    time = [time, other.time].compactMap(\.self).max()
    moves = [moves, other.moves].compactMap(\.self).max()
  }

  package var description: String {
    let span: String? = time.map { $0 == Self.forever ? "forever" : "\(($0.nanoseconds + 999_999) / 1_000_000)ms" }
    return [span, moves.map { "\($0) moves" }].compactMap(\.self).joined(separator: " ")
  }
}

extension Extent {
  /// Reads what `description` writes.
  init?(parsing text: Substring) {
    var words = Words(text)
    time = words.take("forever") ? Self.forever : words.span()
    moves = words.number()
    guard moves == nil || words.take("moves") || words.take("move"), words.isEmpty, covers(Extent()) else { return nil }
  }
}
