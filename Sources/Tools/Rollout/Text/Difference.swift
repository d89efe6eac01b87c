// The lines in which two files differ, much as `diff -u` shows them.

import Base

/// Compares two texts.
struct Difference {
  private typealias Line = (sign: Character, text: Substring, number: Int)

  private let old: [Substring]
  private let new: [Substring]

  private static let context: Int = 2
  private static let mostShown: Int = 200
  /// Finding the shortest difference takes quadratic time. Beyond this, a changed stretch is shown as replaced whole.
  private static let mostCompared: Int = 4000

  init(from old: [UInt8], to new: [UInt8]) {
    let lines = { (bytes: [UInt8]) -> [Substring] in
      let all: [Substring] = DecodedText(bytes).text.split(separator: "\n", omittingEmptySubsequences: false)
      return all.last == "" ? all.dropLast() : all
    }
    (self.old, self.new) = (lines(old), lines(new))
  }

  /// None if the texts are equal.
  var lines: [String] {
    let all: [Line] = merged
    var result: [String] = []
    var isInHunk: Bool = false
    for (index, line) in all.enumerated() {
      let near: ArraySlice<Line> = all[max(index - Self.context, 0)...min(index + Self.context, all.count - 1)]
      let isShown: Bool = near.contains { $0.sign != " " }
      if isShown, !isInHunk { result.append("@@ line \(line.number)") }
      if isShown { result.append("\(line.sign)\(printable(line.text))") }
      isInHunk = isShown
    }
    let hidden: Int = result.count - Self.mostShown
    return hidden > 0 ? result.prefix(Self.mostShown) + ["… \(counted(hidden, "more line"))"] : result
  }

  /// All lines of both texts, with their numbers in the new one.
  private var merged: [Line] {
    let start: Int = zip(old, new).prefix { $0 == $1 }.count
    let end: Int = zip(old[start...].reversed(), new[start...].reversed()).prefix { $0 == $1 }.count
    var removed = Set<Int>(start..<old.count - end)
    var inserted = Set<Int>(start..<new.count - end)
    if removed.count + inserted.count <= Self.mostCompared {
      (removed, inserted) = ([], [])
      for change in new[start..<new.count - end].difference(from: old[start..<old.count - end]) {
        switch change {
        case .remove(let offset, _, _): removed.insert(start + offset)
        case .insert(let offset, _, _): inserted.insert(start + offset)
        }
      }
    }
    var result: [Line] = []
    var (oldIndex, newIndex): (Int, Int) = (0, 0)
    while oldIndex < old.count || newIndex < new.count {
      if removed.contains(oldIndex) {
        result.append(("-", old[oldIndex], newIndex + 1))
        oldIndex += 1
      } else {
        let isNew: Bool = inserted.contains(newIndex)
        result.append((isNew ? "+" : " ", new[newIndex], newIndex + 1))
        (oldIndex, newIndex) = (oldIndex + (isNew ? 0 : 1), newIndex + 1)
      }
    }
    return result
  }
}
