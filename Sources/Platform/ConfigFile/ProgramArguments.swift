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
    // One command may be the beginning of another.
    let texts: [(whole: String, program: String)] = Set(commands).filter { $0.count > 1 }
      .map { (whole: $0.joined(separator: " "), program: $0[0]) }.sorted { $0.whole.count > $1.whole.count }
    return lines.map { line in
      texts.first { line.contains($0.whole) }.map { line.replacing($0.whole, with: $0.program) } ?? line
    }
  }

  /// The text of a file with a mark in place of each argument. It is for reading, and may be YAML no longer.
  ///
  /// - Returns: Nil when the file is not YAML, so that its arguments cannot be found.
  package static func hidden(inFile bytes: [UInt8], mark: String) -> String? {
    guard let root = ConfigurationText.root(of: bytes, DiagnosticCollector(file: "")) else { return nil }
    var starts: [SourcePosition: Bool] = [:]
    collect(root, isCommand: false, into: &starts)
    var (result, isHiding): (String, Bool) = ("", false)
    let lines: [Substring] = DecodedText(bytes).text.split(
      omittingEmptySubsequences: false,
      whereSeparator: \.isNewline
    )
    for (row, line) in lines.enumerated() {
      // An argument lasts until the next key or value, which may be many lines on.
      var isIndentation: Bool = true
      for (column, scalar) in line.unicodeScalars.enumerated() {
        if let isArgument = starts[SourcePosition(line: row + 1, column: column + 1)] {
          isHiding = isArgument
          if isArgument { result += "\(mark) " }
        }
        isIndentation = isIndentation && scalar == " "
        if !isHiding || isIndentation { result.unicodeScalars.append(scalar) }
      }
      if row < lines.count - 1 { result += "\n" }
    }
    return result
  }

  /// Notes where each key and value starts, and whether it is an argument.
  private static func collect(_ node: YAMLNode, isCommand: Bool, into starts: inout [SourcePosition: Bool]) {
    func note(_ position: SourcePosition, isArgument: Bool) {
      let place = SourcePosition(line: position.line, column: position.column)
      starts[place] = isArgument || starts[place] == true
    }
    note(node.position, isArgument: false)
    switch node.content {
    case .scalar(let text): note(node.position, isArgument: isCommand && text.contains(" "))
    case .sequence(let items) where isCommand:
      for (index, item) in items.enumerated() { note(item.position, isArgument: index > 0) }
    // An alias's content is visited at its anchor.
    case .sequence(let items) where node.position.aliasLine == 0:
      for item in items { collect(item, isCommand: false, into: &starts) }
    case .mapping(let entries) where node.position.aliasLine == 0:
      for entry in entries {
        note(entry.key.position, isArgument: false)
        let key: String = entry.key.value
        collect(
          entry.value,
          isCommand: ["exec", "command", "provider"].contains(key) || Hook(rawValue: key) != nil,
          into: &starts
        )
      }
    case .sequence, .mapping, .empty, .unusable: break
    }
  }
}
