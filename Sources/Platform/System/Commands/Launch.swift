// Some programs only start another one, which their arguments name. Arguments that are not understood yield nothing,
// because a wrong guess would cost a healthy node its rank.

/// The file that a command line hands over to.
enum Launch {
  /// `searchPath` is nil unless the command line sets PATH.
  case program([String], searchPath: String?)
  /// A file that an interpreter reads, so that it needs no execute bit.
  case script(String)
  /// The commands that a line of shell needs.
  case commands([[String]])

  private static let shells: Set<Substring> = ["sh", "ash", "bash", "dash", "ksh", "zsh"]
  private static let interpreters: Set<Substring> = shells.union(["python", "perl", "ruby", "php", "node", "lua"])

  static func behind(_ words: ArraySlice<String>) -> Launch? {
    let name: Substring = unversionedName(of: words.first ?? "")
    var rest: ArraySlice<String> = words.dropFirst()
    switch name {
    case "env": return behindEnv(rest)
    case "keepalived-notify": return command(rest.dropFirst(3))
    case "nohup", "nice", "setsid": return command(rest)
    case "timeout": return rest.first?.hasPrefix("-") == true ? nil : command(rest.dropFirst())
    case _ where interpreters.contains(name): break
    default: return nil
    }
    let flags: String = shells.contains(name) ? "-ceuvx" : "-uwBEIT"
    var isLine: Bool = false
    while let option = rest.first, option.hasPrefix("-"), option.count > 1, option.allSatisfy({ flags.contains($0) }) {
      isLine = isLine || option.contains("c")
      rest.removeFirst()
    }
    guard let operand = rest.first else { return nil }
    if isLine { return .commands(ShellCommands(operand).required) }
    return operand.hasPrefix("/") ? .script(operand) : nil
  }

  /// An interpreter's first operand, after any options. This guess decides about the sandbox, and costs no rank.
  static func likelyScript(in words: ArraySlice<String>) -> String? {
    guard interpreters.contains(unversionedName(of: words.first ?? "")) else { return nil }
    return words.dropFirst().first { !$0.hasPrefix("-") && !["pipefail", "errexit", "nounset"].contains($0) }
  }

  private static func unversionedName(of path: String) -> Substring {
    var name: Substring = path.split(separator: "/").last ?? ""
    while let last = name.last, last.isNumber || last == "." { name.removeLast() }
    return name
  }

  private static func behindEnv(_ arguments: ArraySlice<String>) -> Launch? {
    var rest: ArraySlice<String> = arguments
    var searchPath: String?
    while let word = rest.popFirst() {
      switch word {
      case "--": break
      case "-", "-i", "--ignore-environment": searchPath = "/bin:/usr/bin"
      case "-u", "--unset", "-C", "--chdir": rest = rest.dropFirst()
      case _ where word.hasPrefix("-S"):
        let parts: [String] = split(word == "-S" ? (rest.popFirst() ?? "")[...] : word.dropFirst(2))
        guard parts.allSatisfy(isLiteral) else { return nil }
        rest.insert(contentsOf: parts, at: rest.startIndex)
      case _ where word.hasPrefix("PATH="): searchPath = String(word.dropFirst(5))
      case _ where word.contains("=") && !word.hasPrefix("-"): break
      default: return command(ArraySlice([word]) + rest, searchPath: searchPath)
      }
    }
    return nil
  }

  private static func command(_ words: ArraySlice<String>, searchPath: String? = nil) -> Launch? {
    guard let name = words.first, !name.hasPrefix("-"), name.hasPrefix("/") || !name.contains("/") else { return nil }
    return .program(Array(words), searchPath: searchPath)
  }

  private static func split(_ line: Substring) -> [String] {
    line.split(whereSeparator: \.isWhitespace).map(String.init)
  }

  static func isLiteral(_ word: String) -> Bool {
    word.allSatisfy { $0.isLetter || $0.isNumber || "/._-=:,+@%".contains($0) }
  }
}
