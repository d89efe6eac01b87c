// The command of a `notify` keyword, for an instance, a sync group or a real server.

import Base

struct NotifyScript: Hashable {
  /// The program and its arguments, as Baton is to start them.
  let command: [String]
  /// Nil when the file's default holds.
  let user: String?
  let place: FileLine
  /// Whether the line has shell syntax and names no shell.
  private let lacksShell: Bool

  /// keepalived sets no limit. A group's hooks run in turn, so a longer one would let a hung script hold up `master`.
  static let timeout: String = "1m"

  /// `notify_up "/usr/local/bin/up now" user group`; nil without a program.
  init?(_ statement: Statement) {
    let written: String = statement.value ?? ""
    let words: [String] = Words.ofCommand(written)
    guard !words.isEmpty else { return nil }
    (user, place) = (statement.arguments.dropFirst().first, statement.place)
    let line: String = ShellLine.withPlainQuotes(written)
    let grouped: [String] = Words.ofCommand(line)
    let hasAmpersand: Bool = grouped.contains("&") && ShellTokens(line).tokens.contains(where: \.isOperator)
    lacksShell = ShellLine(written).lacksShell || hasAmpersand
    if lacksShell {
      command = statement.name == "notify" ? Self.passingArguments(to: line) : Program.shell(line)
    } else {
      command = Program.command(ShellLine.namesShell(grouped) ? grouped : words)
    }
  }

  /// `notify` appends four arguments, which belong to the last command of the line.
  private static func passingArguments(to line: String) -> [String] {
    let last: ShellTokens.Token? = ShellTokens(line).tokens.last
    let end: String.Index = last.flatMap { $0.isOperator ? $0.start : nil } ?? line.endIndex
    return Program.shell("\(line[..<end]) \"$@\"\(line[end...])") + ["sh"]
  }

  /// The ways in which the script runs differently as a hook.
  func findings(defaultUser: String) -> [Finding] {
    var found: [Finding] = Program.complaints(about: command, user: user ?? defaultUser, at: place)
    if let user, user.contains(where: { ShellTokens.operatorCharacters.contains($0) }) {
      let text: String = "keepalived takes the shell operator \(quoted(user)) for the name of a user"
      found.append(Finding(.mistake, at: place, text, advice: "put the whole command in double quotes"))
    }
    if lacksShell {
      let advice: String =
        "keepalived 2 ran only the first command, with the rest as its arguments; remove what shall not run now"
      found.append(Finding(.decision, at: place, "the notify command " + Program.lackOfShell, advice: advice))
    }
    guard lacksShell || ShellLine.namesShell(command) || !LogLines.prints(command) else { return found }
    let text: String =
      "notify scripts now run one at a time and are killed after \(Self.timeout); keepalived set no time limit"
    let advice: String = "start long work with `systemd-run`, or raise `timeout` under `hooks`, to 10m at most"
    return found + [Finding(.warning, at: place, text, advice: advice)]
  }
}
