// Durations as operators write them: a number and a unit, such as `100ms`, `1.5s` or `1m30s`. A bare number is refused,
// because nobody remembers whether it would be seconds or milliseconds.

/// Durations in configuration files and on the command line.
package enum DurationText {
  /// The units, largest first, with their length in nanoseconds.
  private static let units: [(name: String, nanoseconds: Int64)] = [
    ("h", 3_600_000_000_000), ("m", 60_000_000_000), ("s", 1_000_000_000), ("ms", 1_000_000), ("us", 1_000),
  ]

  /// What people write for the units above.
  private static let otherNames: [String: String] = [
    "hour": "h", "hours": "h", "hr": "h", "min": "m", "mins": "m", "minute": "m", "minutes": "m", "sec": "s",
    "secs": "s", "second": "s", "seconds": "s", "msec": "ms", "msecs": "ms", "millis": "ms", "milliseconds": "ms",
    "millisecond": "ms", "usec": "us", "µs": "us", "μs": "us", "microseconds": "us",
  ]

  /// Reads a duration: digits, at most one decimal point, and a unit of `us`, `ms`, `s`, `m` or `h`. Several such
  /// parts add up, if the larger units come first.
  ///
  /// - Parameter range: The durations that an error may suggest.
  /// - Throws: What is wrong with the text and what to write. Durations beyond 292 years or finer than a nanosecond
  ///   are wrong too.
  package static func parse(_ text: String, suggesting range: ClosedRange<Duration>? = nil) throws(UnreadableText)
    -> Duration
  {
    func suggest(_ start: String, _ texts: [String]) -> String {
      guard let range else { return "\(start) \(alternatives(texts))" }
      let fitting: [String] = texts.filter { (try? parse($0)).map { range.contains($0) } ?? false }
      return fitting.isEmpty ? "write, for example, `\(example(in: range))`" : "\(start) \(alternatives(fitting))"
    }
    if let duration = sum(text) { return duration }
    if let slip = NumberSlips.comma(in: text) { throw slip }
    let number = text.prefix(while: isOfNumber)
    let unitName = text.dropFirst(number.count)
    guard Decimal(number) != nil else {
      throw UnreadableText(
        "expected a duration, found \(quoted(text))",
        suggest("write, for example,", ["100ms", "5s"])
      )
    }
    guard !unitName.isEmpty else {
      let way: String = suggest(
        "write",
        number.contains(".") || number == "0" ? ["\(number)s"] : ["\(number)ms", "\(number)s"]
      )
      throw UnreadableText("expected a duration, found \(quoted(text)), which has no unit", way)
    }
    guard units.contains(where: { $0.name == unitName }) else {
      let bare = String(unitName.filter { $0 != " " }).lowercased()
      let meant =
        otherNames[bare] ?? (units.contains { $0.name == bare } || sum("\(number)\(bare)") != nil ? bare : nil)
      throw UnreadableText(
        "expected a duration, found \(quoted(text))",
        meant.map { suggest("write", ["\(number)\($0)"]) }
          ?? "the units are `us`, `ms`, `s`, `m` and `h`, as in `\(range.map(example) ?? "100ms")`"
      )
    }
    throw UnreadableText("\(quoted(text)) is too long or too finely divided a duration")
  }

  /// The sum of the parts of a text; nil if anything is wrong with it.
  private static func sum(_ text: String) -> Duration? {
    var (rest, total, smaller): (Substring, Int64, Int) = (text[...], 0, 0)
    repeat {
      let number: Substring = rest.prefix(while: isOfNumber)
      let name: Substring = rest[number.endIndex...].prefix { !isOfNumber($0) }
      guard let unit: Int = units[smaller...].firstIndex(where: { $0.name == name }),
        let part: Int64 = Decimal(number)?.times(units[unit].nanoseconds), part <= .max - total
      else { return nil }
      (rest, total, smaller) = (rest[name.endIndex...], total + part, unit + 1)
    } while !rest.isEmpty
    return .nanoseconds(total)
  }

  private static func isOfNumber(_ character: Character) -> Bool { ("0"..."9").contains(character) || character == "." }

  /// A second, or the nearest duration in a range.
  package static func example(in range: ClosedRange<Duration>) -> String {
    format(min(max(.seconds(1), range.lowerBound), range.upperBound))
  }

  /// The duration as `parse` reads it, with the largest unit that divides it: `100ms`, `90s`, `1m`, `0s`.
  package static func format(_ duration: Duration) -> String {
    let nanoseconds = duration.nanoseconds
    guard nanoseconds != 0 else { return "0s" }
    for unit in units where nanoseconds % unit.nanoseconds == 0 {
      return "\(nanoseconds / unit.nanoseconds)\(unit.name)"
    }
    let thousandths = nanoseconds % 1_000
    let padding = String(repeating: "0", count: 3 - String(thousandths).count)
    return "\(nanoseconds / 1_000).\(padding)\(thousandths)us"
  }
}

/// A number that is not negative, exactly: `digits` × 10^-`decimals`.
private struct Decimal {
  var digits: Int64
  var decimals: Int

  init?(_ text: Substring) {
    let parts = text.split(separator: ".", omittingEmptySubsequences: false)
    guard (1...2).contains(parts.count), parts.allSatisfy({ !$0.isEmpty }), let digits = Int64(parts.joined()) else {
      return nil
    }
    self.digits = digits
    decimals = parts.count == 2 ? parts[1].utf8.count : 0
  }

  /// The product when it is a whole number that fits.
  func times(_ factor: Int64) -> Int64? {
    var (product, overflow) = digits.multipliedReportingOverflow(by: factor)
    guard !overflow else { return nil }
    for _ in 0..<decimals {
      guard product % 10 == 0 else { return nil }
      product /= 10
    }
    return product
  }
}
