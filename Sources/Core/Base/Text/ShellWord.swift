// Quotes users' text for shell commands.

/// A word that a POSIX shell reads as exactly this text.
package func shellWord(_ text: String) -> String {
  let isPlain: Bool = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "/._-=:,+@%".contains($0)) }
  guard text.isEmpty || !isPlain else { return text }
  return "'" + text.unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
}

/// Quotes a path, and prefixes `./` if a command could mistake it for an option.
package func shellWord(path: String) -> String { shellWord(path.hasPrefix("-") ? "./" + path : path) }
