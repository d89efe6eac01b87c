// A line as words. Quotes keep blanks together. A command is taken apart twice: `script "/etc/check ' a b'"` has two
// words, and the second one is a program with an argument.

import Base

enum Words {
  /// The words of a line. Escapes stay as they are.
  static func of(_ line: String) -> [String] {
    // Most lines are ASCII without quotes or escapes, and bytes are split far faster than characters.
    let isPlain: Bool = line.utf8.allSatisfy { (byte: UInt8) -> Bool in
      byte < 0x80 && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "'") && byte != UInt8(ascii: "\\")
    }
    guard isPlain else { return split(line, unescapes: false) }
    return Array(line.utf8).split(whereSeparator: isBlank).map { String(decoding: $0, as: UTF8.self) }
  }

  static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || (byte >= 0x09 && byte <= 0x0d) }

  /// The program and the arguments of a command.
  static func ofCommand(_ text: String) -> [String] { split(text, unescapes: true) }

  private static func split(_ text: String, unescapes: Bool) -> [String] {
    var words: [String] = []
    var word: String?
    var quote: Character?
    var rest = text[...]
    while let character = rest.popFirst() {
      if character == "\\", !rest.isEmpty {
        word = (word ?? "") + (unescapes ? unescaped(&rest) : "\\" + String(rest.removeFirst()))
      } else if let open = quote {
        if character == open { quote = nil } else { word?.append(character) }
      } else if character == "\"" || character == "'" {
        quote = character
        word = word ?? ""
      } else if character.isWhitespace {
        if let word { words.append(word) }
        word = nil
      } else {
        if word == nil { word = "" }
        word?.append(character)
      }
    }
    return words + [word].compactMap(\.self)
  }

  private static let controls: [Character: Character] = [
    "a": "\u{7}", "b": "\u{8}", "E": "\u{1b}", "f": "\u{c}", "n": "\n", "r": "\r", "t": "\t", "v": "\u{b}",
  ]

  /// Takes what follows a backslash, and says what it means.
  private static func unescaped(_ rest: inout Substring) -> String {
    let digits = rest.first == "x" ? rest.dropFirst().prefix(2).prefix(while: \.isHexDigit) : ""
    if !digits.isEmpty, let code = UInt8(digits, radix: 16) {
      rest = rest.dropFirst(digits.count + 1)
      return String(Character(Unicode.Scalar(code)))
    }
    let octal = rest.prefix(3).prefix { ("0"..."7").contains($0) }
    if !octal.isEmpty, let code = UInt8(octal, radix: 8) {
      rest = rest.dropFirst(octal.count)
      return String(Character(Unicode.Scalar(code)))
    }
    let character = rest.removeFirst()
    return String(controls[character] ?? character)
  }
}
