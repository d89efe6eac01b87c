// ArgumentParser suggests no command, and an option only in some cases.

import ArgumentParser
import Base

/// Explains a command line that was refused.
enum Mistyped {
  /// The commands of other programs, by the line that does the same with Baton.
  private static let equivalents: [String: [String]] = [
    "baton status": ["list", "ls", "show", "state", "info"],
    "baton handover GROUP": ["failover", "switchover", "switch", "takeover", "move", "promote"],
    "baton maintenance on": ["standby", "pause"],
    "baton events": ["log", "logs", "journal", "history"],
    "baton check FILE": ["validate", "verify", "test", "configtest"],
    "baton --version": ["version"],
    "systemctl start batond": ["start"], "systemctl stop batond": ["stop"], "systemctl restart batond": ["restart"],
  ]

  /// The unknown command or option, with a suggestion; nil if ArgumentParser's own message is as good.
  static func word(in arguments: [String]) -> UnreadableText? {
    guard let name: String = arguments.first(where: { $0 != "help" }), !name.hasPrefix("-") else { return nil }
    let commands: [any ParsableCommand.Type] = Baton.configuration.subcommands
    guard let command = commands.first(where: { $0.configuration.commandName == name }) else {
      let shown: [String] = commands.map { $0.configuration }.filter(\.shouldDisplay).compactMap(\.commandName)
      let meant: String? =
        equivalents.first { $0.value.contains(name) }?.key ?? self.meant(by: name, among: shown).map { "baton \($0)" }
      return UnreadableText(
        "there is no command \(quoted(name))",
        meant.map { "did you mean `\($0)`?" } ?? "`baton --help` lists the commands"
      )
    }
    let known: [String] = Parameter.all(of: command).flatMap(\.spellings)
    guard let option = Parameter.options(in: arguments).first(where: { $0.hasPrefix("--") && !known.contains($0) }),
      let meant = meant(by: String(option.dropFirst(2)), among: known.map { String($0.dropFirst(2)) })
    else { return nil }
    return UnreadableText("`baton \(name)` has no option \(quoted(option))", "did you mean `--\(meant)`?")
  }

  /// The only name that a word abbreviates, or else the nearest one.
  private static func meant(by word: String, among names: [String]) -> String? {
    let longer: [String] = names.filter { $0.hasPrefix(word) }
    return longer.count == 1 ? longer.first : nearest(to: word, among: names)
  }
}
