// One mapping while it is composed: keys are unique, and `<<` merges other mappings in (yaml.org/type/merge.html).

import Base

/// Collects the entries of a mapping.
struct YAMLMapping {
  private let diagnostics: DiagnosticCollector
  private var own: [YAMLNode.Entry] = []
  /// The line of each of its own keys.
  private var lines: [String: Int] = [:]
  /// What `<<` brings, the line of the `<<`, and how many own entries precede it.
  private var merged: (entries: [YAMLNode.Entry], line: Int, index: Int)?

  init(diagnostics: DiagnosticCollector) { self.diagnostics = diagnostics }

  /// Merged entries take the place of the `<<`, since the order of groups and probes matters. Own keys win wherever they
  /// stand, and of several merged mappings the first wins.
  var entries: [YAMLNode.Entry] {
    guard let merge = merged else { return own }
    var taken = Set<String>(lines.keys)
    var result: [YAMLNode.Entry] = own
    result.insert(contentsOf: merge.entries.filter { taken.insert($0.key.value).inserted }, at: merge.index)
    return result
  }

  mutating func add(key: YAMLNode, value: YAMLNode, definesAnchor: Bool) {
    guard case .scalar(let name) = key.content, !name.isEmpty else {
      if case .unusable = key.content { return }
      diagnostics.error(at: key.position, "expected a key, found \(key.found)", "write `key: value`")
      return
    }
    if let first = lines[name] {
      diagnostics.error(
        at: key.position,
        "\(quoted(name)) is a duplicate; it first appears in line \(first)",
        "keep one of them"
      )
      return
    }
    lines[name] = key.position.line
    own.append(
      YAMLNode.Entry(key: Located(value: name, position: key.position), value: value, definesAnchor: definesAnchor)
    )
  }

  /// Takes the value of a `<<`: a mapping, or a list of them.
  mutating func merge(_ value: YAMLNode, at position: SourcePosition) {
    if let merge = merged {
      diagnostics.error(
        at: position,
        "`<<` is a duplicate; it first appears in line \(merge.line)",
        "merge several mappings with `<<: [*first, *second]`"
      )
      return
    }
    var sources: [YAMLNode] = [value]
    if case .sequence(let items) = value.content { sources = items }
    var found: [YAMLNode.Entry] = []
    for source in sources {
      if case .mapping(let entries) = source.content {
        found += entries
      } else {
        diagnostics.error(
          at: position,
          "`<<`: expected a mapping to merge, found \(source.found)",
          "write `<<: *name`, where `&name` is the anchor of a mapping"
        )
      }
    }
    merged = (found, position.line, own.count)
  }
}
