// `$NAME=text`, and the lines that use it.

/// The variables that are defined at some point of a file.
struct Variables {
  var values: [String: String] = ["_HASH": "#", "_BANG": "!"]
  /// Where the file defines each.
  private(set) var places: [String: FileLine] = [:]
  private(set) var used: Set<String> = []
  /// A definition that goes on in the next line.
  private var unfinished: (name: String, lines: [String])?

  /// What a line with variables stands for.
  struct Expansion {
    var lines: [String] = []
    /// The names in `${…}` that have no definition.
    var unknown: [String] = []
  }

  mutating func define(_ definition: Definition, at place: FileLine) {
    places[definition.name] = place
    if definition.goesOn {
      unfinished = (definition.name, definition.value.isEmpty ? [] : [definition.value])
    } else {
      values[definition.name] = definition.value
    }
  }

  /// Whether the line belongs to a definition that began before it.
  mutating func continueDefinition(with line: String) -> Bool {
    guard let name = unfinished?.name else { return false }
    let goesOn: Bool = line.hasSuffix("\\")
    let text: String = Comment.trimmed(goesOn ? String(line.dropLast()) : line)
    if !text.isEmpty { unfinished?.lines.append(text) }
    if !goesOn {
      values[name] = unfinished?.lines.joined(separator: "\n")
      unfinished = nil
    }
    return true
  }

  /// The lines in place of one that has variables; nil when there is nothing to replace.
  ///
  /// - Parameter limit: Replacing stops once it has made more bytes than this, which the caller then refuses.
  mutating func expand(_ text: String, limit: Int) -> Expansion? {
    guard text.utf8.contains(UInt8(ascii: "$")) else { return nil }
    var expansion = Expansion()
    var result: String = ""
    var rest: Substring = text[...]
    var size: Int = 0
    var hasChanged: Bool = false
    // keepalived leaves unknown variables as they are, and in a shell command they may be the shell's own.
    let isForShell: Bool = text.contains("sh -c")
    while size <= limit, let dollar = rest.firstIndex(of: "$") {
      result += rest[..<dollar]
      rest = rest[dollar...]
      guard let variable = Variable(rest) else {
        result.append("$")
        rest = rest.dropFirst()
        continue
      }
      if let value = values[variable.name] {
        let lines: [Substring] = value.split(separator: "\n", omittingEmptySubsequences: false)
        result += lines.first ?? ""
        expansion.lines += lines.dropFirst().map(String.init)
        size += value.utf8.count
        used.insert(variable.name)
        hasChanged = true
      } else if variable.isBraced, !isForShell {
        expansion.unknown.append(variable.name)
        result += variable.name
        hasChanged = true
      } else {
        result += variable.written
      }
      rest = rest.dropFirst(variable.written.count)
    }
    expansion.lines.insert(result + rest, at: 0)
    return hasChanged ? expansion : nil
  }
}
