// Breaks text for people into lines, without losing any of it.

/// The text without its colour escapes, which take no room on a terminal.
package func unpainted(_ text: some StringProtocol) -> String {
  let pieces: [Substring] = String(text).split(separator: "\u{1b}", omittingEmptySubsequences: false)
  return (pieces.prefix(1) + pieces.dropFirst().map { $0.drop { $0 != "m" }.dropFirst() }).joined()
}

/// The words of a line. Text in backticks counts as one word, so that a command stays in one piece and can be pasted.
/// Every further blank in a row gives an empty word.
package func unbreakableWords(of line: String) -> [String] {
  var (words, isQuoted): ([String], Bool) = ([""], false)
  for character in line {
    if character == "`" { isQuoted.toggle() }
    if character == " ", !isQuoted { words.append("") } else { words[words.count - 1].append(character) }
  }
  return words
}

/// Breaks a line between words. A word that is longer than a line stays whole.
///
/// - Parameter indent: The number of blanks before each line but the first.
package func brokenLines(_ line: String, within width: Int, indent: Int = 0) -> [String] {
  var lines: [String] = []
  var (current, length, gap): (String, Int, Int) = ("", 0, 0)
  for word in unbreakableWords(of: line) {
    defer { gap += 1 }
    guard !word.isEmpty else { continue }
    let size: Int = unpainted(word).count
    if length > indent, size > 0, length + gap + size > width {
      lines.append(current)
      (current, length, gap) = ("", 0, indent)
    }
    current += String(repeating: " ", count: gap) + word
    (length, gap) = (length + gap + size, 0)
  }
  return lines + [current]
}
