// The forms that a line can have before keepalived looks for its words.

import Base

/// Comments begin with `#` or `!`, except in double quotes and after a backslash.
enum Comment {
  /// A line without comment and outer blanks.
  struct Rest {
    let text: String
    /// Whether a double quote is still open at its end.
    let hasOpenQuote: Bool
  }

  /// Works on bytes as keepalived does: a comment in GBK may begin with what looks like an accent on the `#`.
  static func removed(from line: some Sequence<UInt8>) -> Rest {
    let backslash = UInt8(ascii: "\\")
    var result: [UInt8] = []
    result.reserveCapacity(line.underestimatedCount)
    var isQuoted: Bool = false
    var isEscaped: Bool = false
    for byte in line {
      let isMark: Bool = !isQuoted && (byte == UInt8(ascii: "#") || byte == UInt8(ascii: "!"))
      if isEscaped {
        // Escapes are interpreted later, when the line is split into words.
        if !isMark { result.append(backslash) }
        result.append(byte)
        isEscaped = false
      } else if byte == backslash {
        isEscaped = true
      } else if isMark {
        break
      } else {
        if byte == UInt8(ascii: "\"") { isQuoted.toggle() }
        result.append(byte)
      }
    }
    let text: String = trimmed(result[...])
    return Rest(text: isEscaped ? text + "\\" : text, hasOpenQuote: isQuoted)
  }

  static func trimmed(_ text: String) -> String { trimmed(ArraySlice(text.utf8)) }

  static func trimmed(_ bytes: ArraySlice<UInt8>) -> String {
    let isText = { (byte: UInt8) in !Words.isBlank(byte) }
    guard let first = bytes.firstIndex(where: isText), let last = bytes.lastIndex(where: isText) else { return "" }
    return String(decoding: bytes[first...last], as: UTF8.self)
  }
}

/// `$NAME=text`, which goes on in the next line after a `\`.
struct Definition: Hashable {
  let name: String
  let value: String
  let goesOn: Bool

  init?(_ line: String) {
    guard line.hasPrefix("$") else { return nil }
    let name = line.dropFirst().prefix { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    let rest = line.dropFirst(name.count + 1).drop(while: \.isWhitespace)
    guard let first = name.first, !first.isNumber, rest.first == "=" else { return nil }
    goesOn = rest.hasSuffix("\\")
    self.name = String(name)
    value = Comment.trimmed(String(goesOn ? rest.dropFirst().dropLast() : rest.dropFirst()))
  }
}

/// `$NAME` or `${NAME}` in a line.
struct Variable: Hashable {
  let name: String
  /// As it stands in the line.
  let written: String
  let isBraced: Bool

  /// - Parameter text: Begins with the `$`.
  init?(_ text: Substring) {
    isBraced = text.dropFirst().first == "{"
    let inner = text.dropFirst(isBraced ? 2 : 1)
    name = String(inner.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") })
    guard !name.isEmpty else { return nil }
    guard isBraced else {
      written = "$" + name
      return
    }
    // `${_ENV HOME}` has more than a name.
    guard let end = inner.firstIndex(of: "}") else { return nil }
    written = "${" + inner[...end]
  }
}

/// `include PATH`, or one of its stricter forms.
struct Include: Hashable {
  let pattern: String
  /// Whether keepalived refuses to start when a wildcard matches nothing.
  let needsMatch: Bool

  var hasWildcard: Bool { pattern.contains { "*?[".contains($0) } }

  /// At least as many as its braces stand for, and no more than `limit`.
  func alternatives(upTo limit: Int) -> Int {
    var product: Int = 1
    for part in pattern.utf8.split(separator: UInt8(ascii: "{"), omittingEmptySubsequences: false).dropFirst() {
      // Nested braces cost glob(3) a level of recursion each, also without a comma.
      product = min(product * max(part.count { $0 == UInt8(ascii: ",") } + 1, 2), limit)
    }
    return product
  }

  init?(_ line: String) {
    guard line.hasPrefix("include") else { return nil }
    let word = line.prefix { !$0.isWhitespace }
    guard ["include", "includer", "includem", "includew", "includeb", "includea"].contains(word) else { return nil }
    pattern = Comment.trimmed(String(line.dropFirst(word.count)).filter { $0 != "\"" })
    needsMatch = word == "includew" || word == "includea"
    guard !pattern.isEmpty else { return nil }
  }
}

/// `~SEQ(N, 1, 3) line`, `~LST(N, a, b) line` or `~LST({A, B}, {1, 2}, {3, 4}) line`: a line for each value.
struct Repetition: Hashable {
  let names: [String]
  let line: String
  /// How many lines it stands for.
  let count: Int
  private let rounds: Rounds

  /// Numbers are made when they are needed, so that a huge range can be refused first.
  private enum Rounds: Hashable {
    case listed([[String]])
    case counted(first: Int, step: Int, radix: Int)
  }

  /// The values of the names for one line.
  func values(in round: Int) -> [String] {
    switch rounds {
    case .listed(let sets): sets[round]
    case .counted(let first, let step, let radix): [String(first + round * step, radix: radix)]
    }
  }

  init?(_ text: String) {
    guard let begin = text.firstIndex(of: "("), let end = text.firstIndex(of: ")"), begin < end else { return nil }
    let kind = Comment.trimmed(String(text[..<begin]))
    let inside = String(text[text.index(after: begin)..<end])
    line = Comment.trimmed(String(text[text.index(after: end)...]))
    if kind == "~LST" {
      let sets = Self.sets(inside)
      guard let first = sets.first, sets.dropFirst().allSatisfy({ $0.count == first.count }) else { return nil }
      (names, count, rounds) = (first, sets.count - 1, .listed(Array(sets.dropFirst())))
    } else {
      let parts = inside.split(separator: ",").map { Comment.trimmed(String($0)) }
      let numbers = parts.dropFirst().compactMap(Self.number)
      guard ["~SEQ", "~SEQx"].contains(kind), let name = parts.first, numbers.count == parts.count - 1,
        let range = Self.sequence(numbers)
      else { return nil }
      (names, count) = ([name], range.count)
      rounds = .counted(first: range.first, step: range.step, radix: kind == "~SEQx" ? 16 : 10)
    }
    guard !line.isEmpty, count > 0 else { return nil }
  }

  /// `end`, `start, end` or `start, step, end`.
  private static func sequence(_ numbers: [Int]) -> (first: Int, step: Int, count: Int)? {
    guard let last = numbers.last, numbers.count <= 3 else { return nil }
    let first = numbers.count > 1 ? numbers[0] : last < 0 ? -1 : 1
    let step = numbers.count == 3 ? numbers[1] : first <= last ? 1 : -1
    guard step != 0, (last - first).signum() != -step.signum() else { return nil }
    return (first, step, (last - first) / step + 1)
  }

  private static func number(_ text: String) -> Int? {
    let number = text.hasPrefix("0x") ? Int(text.dropFirst(2), radix: 16) : Int(text)
    return number.flatMap { $0.magnitude <= 0xffff_ffff ? $0 : nil }
  }

  /// Values that stand alone, or several together in braces.
  private static func sets(_ text: String) -> [[String]] {
    let split = { (text: Substring) in text.split(separator: ",").map { Comment.trimmed(String($0)) } }
    guard text.contains("{") else { return split(text[...]).map { [$0] } }
    return text.split(separator: "{").dropFirst(text.hasPrefix("{") ? 0 : 1).map { part in
      split(part.prefix { $0 != "}" })
    }
  }
}
