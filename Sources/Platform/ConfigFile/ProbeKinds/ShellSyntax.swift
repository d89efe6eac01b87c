// Programs start without a shell, so an operator such as `&&` or `>` reaches the program as one more argument.

import Base

/// Finds the habits of a shell in a program's arguments. No message quotes an argument, which may be a password.
enum ShellSyntax {
  static let remedy: String = "write `[/bin/sh, -c, \"COMMAND LINE\"]`"

  private static let separators: Set<String> = ["|", "|&", "||", "&&", "&", ";"]
  private static let redirections: [String] = ["2>&1", "1>&2", ">&2", "&>>", "&>", "2>>", "2>", "1>", ">>", ">", "<"]
  /// Programs that interpret some operators themselves.
  private static let ownOperators: [Substring: Set<String>] = [
    "ssh": separators.union(redirections), "find": [";"], "nft": [";"], "expr": ["|", "&", "<", ">"],
  ]

  /// The first operator among the words of a command.
  static func firstOperator(in words: [String]) -> String? {
    var meant: Set<String> = []
    for word in words {
      let found: String? =
        separators.contains(word)
        ? word : redirections.first { word == $0 || word.hasPrefix($0 + "/") || word.hasPrefix($0 + " /") }
      if let found, !meant.contains(found) { return found }
      meant.formUnion(ownOperators[word.split(separator: "/").last ?? ""] ?? [])
    }
    return nil
  }

  /// How a message calls the first variable that nothing expands.
  private static func firstVariable(in words: [String]) -> String? {
    // These programs expand variables themselves, and an option such as `-c` or `-ec` is followed by a script.
    let own: ArraySlice<String> = words.prefix { !$0.hasSuffix("/ssh") && !$0.hasSuffix("/systemd-run") }
    for (before, word) in zip(own, own.dropFirst()) where !introducesScript(before) {
      for rest in word.split(separator: "$", omittingEmptySubsequences: false).dropFirst() {
        let name: Substring = rest.drop { $0 == "{" }.prefix { $0.isUppercase || $0 == "_" }
        if name.hasPrefix("BATON_") { return quoted("$\(name)") }
      }
      guard word.hasPrefix("$") || word.contains("=$"), let next = word.drop(while: { $0 != "$" }).dropFirst().first
      else { continue }
      if next.isUppercase || "{(".contains(next) || word.count == 2 && next.isNumber { return "a word with `$`" }
    }
    return nil
  }

  private static func introducesScript(_ option: String) -> Bool {
    option == "--command" || option.hasPrefix("-") && !option.hasPrefix("--") && ["c", "e"].contains(option.last)
  }

  /// Why a valid command will not do what it seems to say.
  static func flaw(in words: [String]) -> UnreadableText? {
    let program: [String] = (words.first ?? "").split(separator: " ").map(String.init)
    if let found: String = firstOperator(in: program + words.dropFirst()) {
      return UnreadableText("no shell reads the arguments, so `\(found)` is passed to the program as text", remedy)
    }
    if let variable: String = firstVariable(in: words) {
      return UnreadableText(
        "no shell reads the arguments, so \(variable) is passed to the program as text",
        "let the program read its environment, or \(remedy)"
      )
    }
    guard program.dropFirst().contains(where: { $0.hasPrefix("-") && $0 != "-" }) else { return nil }
    return UnreadableText("the path of the program has a space and options in it", rewrite(words))
  }

  /// How to write a command whose first word is a command line or no absolute path.
  static func rewrite(_ words: [String]) -> String {
    let all: [String] = (words.first ?? "").split(separator: " ").map(String.init) + words.dropFirst()
    guard let program: String = all.first, !program.contains("="), firstOperator(in: all) == nil else { return remedy }
    let path: String = program.hasPrefix("/") ? program : "/PATH/TO/\(program)"
    return "write \(quoted("[\(path)\(all.count > 1 ? ", ARGUMENT, …" : "")]"))"
  }
}
