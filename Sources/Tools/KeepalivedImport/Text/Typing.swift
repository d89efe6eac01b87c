// What editors, web pages and template engines leave in a file. The message must name it, since the line looks right.

import Base

enum Typing {
  /// What look-alikes stand for that decide where a word, a comment or a block ends.
  private static let syntax: Set<String> = ["", " ", "\n", "\"", "'", "#", "!", "{", "}"]

  /// The first look-alike outside of quotes that changes how the line is taken apart.
  static func lookAlike(in line: String) -> LookAlike? {
    guard line.utf8.contains(where: { $0 >= 0x80 }) else { return nil }
    return Quotes.outside(line).unicodeScalars.lazy.compactMap(LookAlike.init).first { syntax.contains($0.replacement) }
  }

  /// The line as its author saw it.
  static func repaired(_ line: String) -> String {
    line.unicodeScalars.map { (scalar: Unicode.Scalar) -> String in
      guard let replacement = LookAlike(scalar)?.replacement, syntax.contains(replacement) else {
        return String(scalar)
      }
      return replacement == "\n" ? " " : replacement
    }.joined()
  }

  /// Advice for words that could not be read, if the way in which they were typed explains it.
  static func advice(for words: [String]) -> String? {
    for word in words {
      if let found = LookAlike.first(in: word) { return "\(quoted(word)) has \(found); \(found.suggestion)" }
      if word.unicodeScalars.contains("\u{fffd}") { return "the line has bytes that are not UTF-8; save it as UTF-8" }
      if word.hasSuffix(";") { return "remove the semicolon" }
      let halves: [Substring] = word.split(separator: ",", omittingEmptySubsequences: false)
      if halves.count == 2, halves.allSatisfy({ UInt($0) != nil }) {
        return "write a decimal point in place of the comma, and no thousands separator"
      }
      let octets: [Substring] = word.prefix { $0 != "/" }.split(separator: ".")
      if octets.count == 4, octets.allSatisfy({ UInt8($0) != nil }), octets.contains(where: hasLeadingZero) {
        return "remove the leading zeros, which some programs read as octal"
      }
    }
    return nil
  }

  private static func hasLeadingZero(_ digits: Substring) -> Bool { digits.count > 1 && digits.first == "0" }

  /// Whether a line has marks of Jinja, ERB or a shell's defaults. In quotes they may belong to a command.
  static func isOfTemplate(_ line: String) -> Bool {
    hasTemplateMarks(line) && hasTemplateMarks(Quotes.outside(line))
  }

  /// Whether a line may have a template's variable in quotes. `{{.State}}` and `{{json .State}}` are Go's, for a
  /// container tool.
  static func mayBeOfTemplate(_ line: String) -> Bool {
    hasTemplateMarks(line) && !["{{.", " .", "sh -c"].contains { line.contains($0) }
  }

  private static func hasTemplateMarks(_ line: String) -> Bool {
    var previous: UInt8 = 0
    var isInVariable: Bool = false
    for byte in line.utf8 {
      switch (Unicode.Scalar(previous), Unicode.Scalar(byte)) {
      case ("{", "{"), ("{", "%"), ("<", "%"): return true
      case ("$", "{"): isInVariable = true
      case (_, "}"): isInVariable = false
      case (":", "-") where isInVariable: return true
      default: break
      }
      previous = byte
    }
    return false
  }
}

/// Follows the quotes of a line, byte by byte.
struct Quotes {
  private var open: UInt8?
  private var isEscaped: Bool = false
  private var isAfterBlank: Bool = true

  /// Takes the next byte, and says whether it is quoted. An apostrophe within a word opens nothing.
  mutating func take(_ byte: UInt8) -> Bool {
    let wasOpen: Bool = open != nil
    if !isEscaped {
      if open == byte {
        open = nil
      } else if open == nil, byte == UInt8(ascii: "\"") || (byte == UInt8(ascii: "'") && isAfterBlank) {
        open = byte
      }
    }
    isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
    isAfterBlank = byte <= UInt8(ascii: " ")
    return wasOpen || open != nil
  }

  /// The line without what is quoted.
  static func outside(_ line: String) -> String {
    var quotes = Quotes()
    return String(decoding: line.utf8.filter { !quotes.take($0) }, as: UTF8.self)
  }
}
