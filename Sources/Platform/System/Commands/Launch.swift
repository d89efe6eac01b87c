// Some programs only start another one, which their arguments name. Arguments that are not understood yield nothing,
// because a wrong guess would cost a healthy node its rank.

/// The file that a command line hands over to.
enum Launch {
  /// `searchPath` is nil unless the command line sets PATH.
  case program([String], searchPath: String?)
  /// A file that an interpreter reads, so that it needs no execute bit.
  case script(String)

  private static let shells: Set<Substring> = ["sh", "ash", "bash", "dash", "ksh", "zsh"]
  private static let interpreters: Set<Substring> = shells.union(["python", "perl", "ruby", "php", "node", "lua"])

  static func behind(_ words: ArraySlice<String>) -> Launch? {
    var name: Substring = words.first?.split(separator: "/").last ?? ""
    while let last = name.last, last.isNumber || last == "." { name.removeLast() }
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
    guard let operand = rest.first, operand.hasPrefix("/") else { return nil }
    guard isLine else { return .script(operand) }
    // The line may provide for a missing program.
    guard !operand.contains("|") else { return nil }
    let first: [String] = split(operand.prefix { !";&\n".contains($0) })
    return command(first.prefix(while: isLiteral))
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

  private static func isLiteral(_ word: String) -> Bool {
    word.allSatisfy { $0.isLetter || $0.isNumber || "/._-=:,+@%".contains($0) }
  }
}
