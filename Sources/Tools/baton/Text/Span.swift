import ArgumentParser
import Control

/// A span of time as an operator types it: whole numbers with units, such as `30m`, `1h30m` or `2 hours`.
struct Span: ExpressibleByArgument, Equatable {
  /// The span, at least 1 and at most a year.
  let seconds: Int

  private static let units: [Substring: Int] = [
    "s": 1, "sec": 1, "second": 1, "m": 60, "min": 60, "minute": 60, "h": 3_600, "hour": 3_600,
    "d": 86_400, "day": 86_400, "w": 604_800, "week": 604_800,
  ]

  init?(argument: String) {
    var (rest, total): (Substring, Int) = (argument[...], 0)
    while !rest.isEmpty {
      let digits: Substring = rest.prefix(while: \.isNumber)
      rest = rest.dropFirst(digits.count).drop { $0 == " " }
      let word: Substring = rest.prefix(while: \.isLetter)
      rest = rest.dropFirst(word.count).drop { $0 == " " }
      // Only words have a plural: `ms` does not mean minutes.
      let singular: Substring = word.count > 3 && word.hasSuffix("s") ? word.dropLast() : word
      guard let count = UInt32(digits), let unit: Int = Self.units[singular] else { return nil }
      total += Int(count) * unit
      guard total <= ControlProtocol.maximumMaintenance else { return nil }
    }
    guard total > 0 else { return nil }
    seconds = total
  }
}
