// Scripts often name keepalived in a comment or a log message, which works the same without it.

/// Tells the lines of a script that only say something from those that do something.
enum LogLines {
  private static let printers: Set<Substring> = ["logger", "echo", "printf", "print", "logging", "tee", "mail", "wall"]
  /// Words that may precede the program of a command.
  private static let preludes: Set<String> = ["then", "else", "do", "{", "env", "sudo", "sh", "bash", "-c"]

  /// Whether a command does nothing but write a message.
  static func prints(_ words: some Sequence<String>) -> Bool {
    let program: String? = words.lazy.map(ShellLine.name).first { !preludes.contains($0) }
    return printers.contains(program?.prefix { $0 != "." } ?? "")
  }

  /// Whether a line names keepalived anywhere but in a comment, a message or the name of a log.
  static func involvesKeepalived(_ text: Substring) -> Bool {
    guard names(text) else { return false }
    let line = String(text)
    let tokens: ArraySlice<ShellTokens.Token> = ShellTokens(line).tokens.prefix { line[$0.start] != "#" }
    // A message may contain the output of a command.
    let code: String = tokens.map(\.text).joined(separator: " ")
    let quoted: [Substring] = code.split(separator: "`", omittingEmptySubsequences: false)
    let inner: [Substring] =
      stride(from: 1, to: quoted.count, by: 2).map { quoted[$0] }
      + code.replacing("$ (", with: "$(").split(separator: "$(").dropFirst().map { $0.prefix { $0 != ")" } }
    let pipelines: [ArraySlice<ShellTokens.Token>] = tokens.split {
      $0.isOperator && ($0.text.contains(";") || ["&&", "||", "&"].contains($0.text))
    }
    return inner.contains(where: names)
      || pipelines.contains { (pipeline: ArraySlice<ShellTokens.Token>) -> Bool in
        pipeline.contains { names($0.text[...]) && !$0.text.hasSuffix(".log") }
          && !pipeline.split { $0.isOperator && $0.text == "|" }.allSatisfy { prints($0.map(\.text)) }
      }
  }

  private static func names(_ text: Substring) -> Bool { text.lowercased().contains("keepalived") }
}
