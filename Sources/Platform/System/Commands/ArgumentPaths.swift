// An argument may be a path, an option with a path, or a line in any language. A wrong guess names no file and costs
// nothing, so this yields every likely reading.

/// Finds the absolute paths in an argument of a program.
enum ArgumentPaths {
  private static let quotes: String = "'\"`"
  private static let operators: String = quotes + "|&;()<>"
  private static let punctuation: String = operators + "=,:{}[]@"

  static func find(in argument: String) -> [String] {
    let words: [Substring] = argument.split { $0.isWhitespace || punctuation.contains($0) }
    return words.flatMap { (word: Substring) -> [String] in
      // The value of a short option needs no space, as in `-f/etc/rules`.
      guard word.hasPrefix("/") || word.hasPrefix("-"), let start = word.firstIndex(of: "/") else { return [] }
      let rest: Substring = argument[start...]
      let shellWord: Substring = rest.prefix { !$0.isWhitespace && !operators.contains($0) }
      let quoted: Substring = rest.prefix { !quotes.contains($0) }
      return [word[start...], shellWord, quoted, rest].map(String.init)
    }
  }
}
