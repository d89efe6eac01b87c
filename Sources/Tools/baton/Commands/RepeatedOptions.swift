// ArgumentParser keeps the last value of an option that takes only one, and drops the others in silence.

import ArgumentParser

/// Finds the options of a command line whose earlier values are ignored.
enum RepeatedOptions {
  static func warnings(for command: any ParsableCommand.Type, in arguments: [String]) -> [String] {
    let used: [String] = Parameter.options(in: arguments)
    // Describing a command takes time, which the usual command line need not spend.
    guard Set(used).count < used.count || used.count > 1 && used.contains(where: { !$0.hasPrefix("--") })
    else { return [] }
    return Parameter.all(of: command).filter { $0.kind == "option" && !$0.isRepeating }.compactMap {
      (option: Parameter) -> String? in
      let given: [String] = used.filter { option.spellings.contains($0) }
      return given.count > 1 ? "warning: \(given[0]) takes one value, so only the last one counts" : nil
    }
  }
}
