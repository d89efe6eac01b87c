// ArgumentParser keeps the last value of an option that takes only one, and drops the others in silence.

import ArgumentParser
import FoundationEssentials

/// Finds the options of a command line whose earlier values are ignored.
enum RepeatedOptions {
  /// The part of ArgumentParser's description of a command that is needed here.
  private struct Help: Decodable {
    struct Command: Decodable { let arguments: [Parameter]? }

    let command: Command
  }

  private struct Parameter: Decodable {
    struct Name: Decodable {
      let kind: String
      let name: String
    }

    let kind: String
    let isRepeating: Bool
    let names: [Name]?

    var spellings: [String] { (names ?? []).map { ($0.kind == "long" ? "--" : "-") + $0.name } }
  }

  static func warnings(for command: any ParsableCommand.Type, in arguments: [String]) -> [String] {
    let used: [String] = arguments.prefix { $0 != "--" }.filter { $0.hasPrefix("-") }.map {
      String($0.prefix { $0 != "=" })
    }
    // Describing a command takes time, which the usual command line need not spend.
    guard Set(used).count < used.count || used.count > 1 && used.contains(where: { !$0.hasPrefix("--") }),
      let help = try? JSONDecoder().decode(Help.self, from: Data(command._dumpHelp().utf8))
    else { return [] }
    return (help.command.arguments ?? []).filter { $0.kind == "option" && !$0.isRepeating }.compactMap {
      (option: Parameter) -> String? in
      let given: [String] = used.filter { option.spellings.contains($0) }
      return given.count > 1 ? "warning: \(given[0]) takes one value, so only the last one counts" : nil
    }
  }
}
