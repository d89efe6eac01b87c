// A line taken apart as a POSIX shell would, far enough to tell words from operators.

/// The words and operators of a line of shell.
struct ShellTokens {
  struct Token {
    /// Without quotes and escapes.
    let text: String
    let isOperator: Bool
    /// Where it begins in the line.
    let start: String.Index
  }

  private(set) var tokens: [Token] = []
  /// Whether a variable or the output of a command is substituted.
  private(set) var substitutes: Bool = false
  /// Whether a `*` stands outside of quotes.
  private(set) var hasPattern: Bool = false
  private var word: String?
  private var start: String.Index

  static let operatorCharacters: String = "|&;<>()\n"

  init(_ line: String) {
    start = line.startIndex
    var rest: Substring = line[...]
    while let character = rest.first {
      if word == nil { start = rest.startIndex }
      if Self.operatorCharacters.contains(character) {
        takeOperator(&rest)
        continue
      }
      rest.removeFirst()
      if character.isWhitespace {
        endWord()
      } else if character == "'" || character == "\"" {
        takeQuoted(&rest, until: character)
      } else if character == "\\" {
        append(rest.popFirst() ?? character)
      } else {
        substitutes = substitutes || Self.beginsSubstitution(character, before: rest)
        hasPattern = hasPattern || character == "*"
        append(character)
      }
    }
    endWord()
  }

  private mutating func append(_ character: Character) {
    if word == nil { word = "" }
    word?.append(character)
  }

  private mutating func endWord() {
    if let word { tokens.append(Token(text: word, isOperator: false, start: start)) }
    word = nil
  }

  private mutating func takeOperator(_ rest: inout Substring) {
    // The 2 of `2>` belongs to the operator.
    var text: String = ""
    if rest.first == ">", let word, ["1", "2"].contains(word) {
      text = word
      self.word = nil
    } else {
      endWord()
      start = rest.startIndex
    }
    let symbols: Substring = rest.prefix { Self.operatorCharacters.contains($0) }
    rest = rest[symbols.endIndex...]
    tokens.append(Token(text: text + symbols, isOperator: true, start: start))
  }

  private mutating func takeQuoted(_ rest: inout Substring, until quote: Character) {
    if word == nil { word = "" }
    while let character = rest.popFirst(), character != quote {
      if quote == "\"", character == "\\", let next = rest.first, "$`\"\\".contains(next) {
        append(rest.removeFirst())
        continue
      }
      substitutes = substitutes || quote == "\"" && Self.beginsSubstitution(character, before: rest)
      append(character)
    }
  }

  private static func beginsSubstitution(_ character: Character, before rest: Substring) -> Bool {
    guard character == "$", let next = rest.first else { return character == "`" }
    return !next.isWhitespace && next != "\""
  }
}
