// Takes the arguments of `exec` probes, hooks and providers, which may hold passwords, out of what is shown to others.

import Base
import Health
import Settings

package enum ProgramArguments {
  /// The lines of a configuration's report, with programs alone.
  package static func hidden(in lines: [String], of configuration: NodeConfiguration) -> [String] {
    let commands: [[String]] = configuration.settings.groups.flatMap { group -> [[String]] in
      group.hooks.values.map(\.arguments) + [group.delivery.provider?.arguments ?? []]
        + group.allProbes.compactMap { if case .exec(let probe) = $0.kind { probe.arguments } else { nil } }
    }
    var programs: [ArraySlice<UInt8>: Substring] = [:]
    for command in commands {
      programs[ArraySlice(command.joined(separator: " ").utf8)] = command.first?.prefix { $0 != " " }
    }
    let initials = Set<UInt8>(programs.keys.compactMap(\.first))
    // One command may be the beginning of another.
    let lengths: [Int] = Set(programs.keys.map(\.count)).sorted(by: >)
    // Parts of a line are looked up, because each group may have commands of its own.
    return lines.map { (line: String) -> String in
      let bytes: [UInt8] = Array(line.utf8)
      let starts: [Int] = bytes.indices.filter { initials.contains(bytes[$0]) }
      for length in lengths {
        for start in starts where start + length <= bytes.count {
          let whole: ArraySlice<UInt8> = bytes[start..<start + length]
          guard let program = programs[whole] else { continue }
          return line.replacing(String(decoding: whole, as: UTF8.self), with: program)
        }
      }
      return line
    }
  }

  /// A file's settings with a mark in place of arguments, URL queries and `send` texts. Comments and unused templates are left
  /// out, since they may hold the same.
  ///
  /// - Returns: Nil when the file is invalid, so that a secret could stand anywhere.
  package static func hidden(inFile bytes: [UInt8], mark: String) -> String? {
    guard let tree = ConfigurationTree(bytes: bytes), let node: String = tree[ClusterKey.nodes]?.entries.first?.key,
      (try? NodeConfiguration.parse(bytes: bytes, fileName: "", hostName: "", node: node, tick: .milliseconds(1)))
        != nil
    else { return nil }
    return hidden(in: tree, key: "", mark: mark).text
  }

  private static func hidden(in tree: ConfigurationTree, key: String, mark: String) -> ConfigurationTree {
    switch tree {
    case .list(let words) where ["exec", "command", GroupKey.provider].contains(key) || Hook(rawValue: key) != nil:
      let program: ConfigurationTree = .scalar(String((words.first?.word ?? "").prefix { $0 != " " }))
      return words == [program] ? tree : .list([program, .scalar(mark)])
    case .scalar where key == "send": return .scalar(mark)
    case .scalar(let url) where key == "http" && url.contains("?"):
      return .scalar("\(url.prefix { $0 != "?" })?\(mark)")
    case .list(let items): return .list(items.map { hidden(in: $0, key: key, mark: mark) })
    case .mapping(let entries):
      return .mapping(entries.map { .init(key: $0.key, value: hidden(in: $0.value, key: $0.key, mark: mark)) })
    case .scalar, .empty: return tree
    }
  }
}
