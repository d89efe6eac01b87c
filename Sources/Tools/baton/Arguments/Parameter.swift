// ArgumentParser's description of the options and arguments of a command.

import ArgumentParser
import FoundationEssentials

/// An option, flag or argument of a command.
struct Parameter: Decodable {
  struct Name: Decodable {
    let kind: String
    let name: String
  }

  private struct Help: Decodable {
    struct Command: Decodable { let arguments: [Parameter]? }

    let command: Command
  }

  let kind: String
  let isRepeating: Bool
  let names: [Name]?

  var spellings: [String] { (names ?? []).map { ($0.kind == "long" ? "--" : "-") + $0.name } }

  static func all(of command: any ParsableCommand.Type) -> [Parameter] {
    (try? JSONDecoder().decode(Help.self, from: Data(command._dumpHelp().utf8)))?.command.arguments ?? []
  }

  /// The options and flags of a command line, without their values.
  static func options(in arguments: [String]) -> [String] {
    arguments.prefix { $0 != "--" }.filter { $0.hasPrefix("-") }.map { String($0.prefix { $0 != "=" }) }
  }
}
