// Finds the files in a line of shell. A command after another may be missing until that has run, as after a mount, so
// it counts as required only in the lines that `baton import` writes.

/// The commands of the line after `sh -c`.
struct ShellCommands {
  private struct Command {
    /// With their quotes.
    var words: [String] = []
    var end: Character = ";"
  }

  private let line: String
  private var commands: [Command] = []

  /// Every branch of these is taken on every node, unlike those of a `case $BATON_NODE`.
  private static let dispatches: [String] = ["case $BATON_REASON in *", "case \"$BATON_SERVICE $BATON_SERVER\" in "]

  init(_ line: String) {
    self.line = line
    var command = Command()
    var word: String = ""
    var quote: Character?
    var rest: Substring = (line + ";")[...]
    while let character = rest.popFirst() {
      let isEnd: Bool = ";&|()\n".contains(character)
      guard quote == nil, isEnd || character.isWhitespace else {
        word.append(character)
        if character == "\\", quote != "'", let escaped = rest.popFirst() {
          word.append(escaped)
        } else if character == quote {
          quote = nil
        } else if quote == nil, "'\"`".contains(character) {
          quote = character
        }
        continue
      }
      if !word.isEmpty { command.words.append(word) }
      word = ""
      guard isEnd else { continue }
      command.end = character
      commands.append(command)
      command = Command()
    }
  }

  /// The commands that must be able to start, each up to its first word that the shell would expand.
  var required: [[String]] {
    // The line may provide for a missing program.
    guard !commands.contains(where: { $0.end == "|" }) else { return [] }
    let isDispatch: Bool = Self.dispatches.contains { line.hasPrefix($0) }
    var found: [[String]] = []
    for (index, command) in commands.enumerated() {
      if isDispatch, command.end == ")", index == 0 || command.words.count == 1 { continue }
      if command.end == ";", command.words.isEmpty || command.words == ["esac"] { continue }
      let plain: [String?] = command.words.drop(while: { $0 == "exec" }).map(Self.literal)
      let words: [String] = plain.prefix(while: { $0 != nil }).compactMap { $0 }
      guard let program = words.first, program.hasPrefix("/") else { break }
      if index == 0 || commands[index - 1].end == ")" || program.hasSuffix("/keepalived-notify") { found.append(words) }
      guard command.end == ";" else { break }
    }
    return found
  }

  /// The files that the shell reads commands from.
  var sourced: [String] {
    commands.compactMap { (command: Command) -> String? in
      guard command.words.count > 1, [".", "source"].contains(command.words[0]) else { return nil }
      return Self.literal(command.words[1])
    }
  }

  private static func literal(_ word: String) -> String? {
    if Launch.isLiteral(word) { return word }
    let inner = String(word.dropFirst().dropLast())
    if word == "'\(inner)'", !inner.contains(where: { $0 == "'" }) { return inner }
    return word == "\"\(inner)\"" && Launch.isLiteral(inner) ? inner : nil
  }
}
