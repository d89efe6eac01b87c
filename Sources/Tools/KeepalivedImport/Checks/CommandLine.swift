// A command as a person wrote it for a check: what it runs, and what is only there for its output or status.

/// The options and the rest of a program's arguments.
struct ParsedArguments {
  private(set) var flags: Set<String> = []
  private(set) var values: [String: String] = [:]
  private(set) var operands: [String] = []
  /// Whether an option lacks its value, or has several.
  private var isIrregular: Bool = false

  /// - Parameter valued: Options that a value follows, without their dashes.
  init(_ arguments: [String], valued: Set<String>) {
    var rest = arguments[...]
    while let argument = rest.popFirst() {
      if argument.hasPrefix("--") {
        let parts = argument.dropFirst(2).split(separator: "=", maxSplits: 1).map(String.init)
        guard let name = parts.first else { continue }
        if valued.contains(name) {
          take(name, parts.count == 2 ? parts[1] : rest.popFirst())
        } else {
          flags.insert(String(argument.dropFirst(2)))
        }
      } else if argument.hasPrefix("-"), argument.count > 1 {
        takeLetters(argument.dropFirst(), valued, &rest)
      } else {
        operands.append(argument)
      }
    }
  }

  /// `-sfm 2` and `-sfm2` are three options, and the last one has a value.
  private mutating func takeLetters(_ letters: Substring, _ valued: Set<String>, _ rest: inout ArraySlice<String>) {
    var letters = letters
    while let letter = letters.popFirst() {
      guard valued.contains(String(letter)) else {
        flags.insert(String(letter))
        continue
      }
      take(String(letter), letters.isEmpty ? rest.popFirst() : String(letters))
      return
    }
  }

  private mutating func take(_ name: String, _ value: String?) {
    if value == nil || values[name] != nil { isIrregular = true }
    values[name] = value
  }

  /// Whether there is no option besides these, and each has at most one value.
  func has(only known: Set<String>) -> Bool { !isIrregular && flags.union(values.keys).isSubset(of: known) }

  /// The values of an option, under any of its names.
  func given(_ names: String...) -> [String] { names.compactMap { values[$0] } }
  func flag(_ names: String...) -> Bool { names.contains { flags.contains($0) } }
}

/// The command of a check.
struct ShellLine {
  /// The program and its arguments, as Baton is to start them.
  let command: [String]
  /// Whether it has shell syntax and names no shell. keepalived 2 starts none.
  let lacksShell: Bool
  /// The words and operators, without what discards output, and without an `exit` that repeats the program's status.
  /// None when the text does not tell what they are.
  let words: [String]
  /// Whether the words are more than a program and its arguments.
  let hasOperators: Bool
  /// Whether it ended in `|| systemctl stop keepalived` or the like, which is cut off.
  let stoppedKeepalived: Bool

  init(_ written: String) {
    let text: String = Self.withPlainQuotes(written)
    let arguments: [String] = Words.ofCommand(text)
    let namesShell: Bool = Self.namesShell(arguments)
    guard namesShell || Self.hasShellSyntax(text) else {
      (command, words) = (Program.command(arguments), arguments)
      (lacksShell, hasOperators, stoppedKeepalived) = (false, false, false)
      return
    }
    let whole: String = namesShell ? arguments[2] : text
    let line: String = KeepalivedControl.check(beforeStopIn: whole) ?? whole
    command = namesShell ? Program.command(Array(arguments.prefix(2)) + [line]) : Program.shell(line)
    // keepalived does start a shell for a command that begins with a redirection.
    lacksShell = !namesShell && !text.hasPrefix("<")
    stoppedKeepalived = line != whole
    let shell = ShellTokens(line)
    let tokens: [ShellTokens.Token] = Self.essence(of: shell.tokens)
    let isPortable: Bool = Self.name(of: arguments.first ?? "") == "bash" || !namesShell || !Program.needsBash(line)
    let hasQuotedOperator: Bool = tokens.contains {
      !$0.isOperator && $0.text.allSatisfy { ShellTokens.operatorCharacters.contains($0) }
    }
    words = isPortable && !hasQuotedOperator && !shell.substitutes && !shell.hasPattern ? tokens.map(\.text) : []
    hasOperators = tokens.contains(where: \.isOperator)
  }

  static func namesShell(_ words: [String]) -> Bool {
    words.count == 3 && ["sh", "bash", "dash"].contains(name(of: words[0])) && words[1] == "-c"
  }

  /// `script "sh -c \"a | b\""` groups words by its escaped quotes.
  static func withPlainQuotes(_ text: String) -> String {
    let parts: [Substring] = text.split(separator: "\"", omittingEmptySubsequences: false)
    guard let last = parts.last, parts.dropLast().allSatisfy({ $0.hasSuffix("\\") }) else { return text }
    return parts.dropLast().map { String($0.dropLast()) + "\"" }.joined() + last
  }

  /// A lone `&` and parentheses do not count: URLs and patterns have them, and keepalived passes them on.
  private static func hasShellSyntax(_ text: String) -> Bool {
    let shell = ShellTokens(text)
    return shell.substitutes || ["[[", "!"].contains(shell.tokens.first?.text)
      || shell.tokens.contains { $0.isOperator && !["&", "(", ")"].contains($0.text) }
  }

  private static func essence(of tokens: [ShellTokens.Token]) -> [ShellTokens.Token] {
    var result: [ShellTokens.Token] = []
    var rest: ArraySlice<ShellTokens.Token> = tokens[...]
    while let token = rest.popFirst() {
      let target: String = rest.first?.text ?? ""
      if token.isOperator, silencers.contains(token.text + target) { rest.removeFirst() } else { result.append(token) }
    }
    let endings: [[String]] = [
      ["&&", "exit", "0", "||", "exit", "1"], ["||", "exit", "1"], ["||", "exit", "2"], ["||", "false"],
    ]
    for ending in endings where result.count > ending.count && result.suffix(ending.count).map(\.text) == ending {
      result.removeLast(ending.count)
    }
    return result
  }

  private static let silencers: Set<String> = [
    ">/dev/null", "1>/dev/null", "2>/dev/null", "&>/dev/null", ">&/dev/null", "2>&1",
  ]

  var programName: String { words.first.map(Self.name) ?? "" }

  static func name(of path: String) -> String { String(path.split(separator: "/").last ?? "") }
}
