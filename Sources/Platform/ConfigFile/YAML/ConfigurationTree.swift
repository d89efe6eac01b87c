// A configuration as a tree that can be changed and written again. Aliases are expanded, and comments are gone.

/// A YAML value.
package enum ConfigurationTree: Hashable, Sendable {
  case scalar(String)
  case empty
  case list([ConfigurationTree])
  /// In the order of the file, which matters for groups and probes.
  case mapping([Entry])

  /// One `key: value`.
  package struct Entry: Hashable, Sendable {
    package let key: String
    package var value: ConfigurationTree
  }

  /// Reads a file's bytes; nil unless they are a YAML mapping. Templates are left out, since they are expanded where they are used.
  package init?(bytes: [UInt8]) {
    guard let entries = Self.entries(of: bytes) else { return nil }
    let settings: [YAMLNode.Entry] = entries.filter { !$0.key.value.hasPrefix("x-") }
    self = .mapping(settings.map { Entry(key: $0.key.value, value: ConfigurationTree($0.value)) })
  }

  private init(_ node: YAMLNode) {
    switch node.content {
    case .scalar(let text): self = .scalar(text)
    case .empty, .unusable: self = .empty
    case .sequence(let items): self = .list(items.map { ConfigurationTree($0) })
    case .mapping(let entries):
      self = .mapping(entries.map { Entry(key: $0.key.value, value: ConfigurationTree($0.value)) })
    }
  }

  private static func entries(of bytes: [UInt8]) -> [YAMLNode.Entry]? {
    let diagnostics = DiagnosticCollector(file: "")
    guard case .mapping(let entries)? = ConfigurationText.root(of: bytes, diagnostics)?.content, !diagnostics.hasErrors
    else { return nil }
    return entries
  }

  /// Where a top-level key stands in a file.
  package static func position(of key: String, in bytes: [UInt8]) -> SourcePosition? {
    entries(of: bytes)?.first { $0.key.value == key }?.key.position
  }

  package var word: String? { if case .scalar(let text) = self { text } else { nil } }

  /// The entries of a mapping; none of anything else.
  package var entries: [Entry] { if case .mapping(let entries) = self { entries } else { [] } }

  /// The value of a key. A new key goes to the end, and nil removes one.
  package subscript(key: String) -> ConfigurationTree? {
    get { entries.first { $0.key == key }?.value }
    set {
      var changed: [Entry] = entries
      let index: Int = changed.firstIndex { $0.key == key } ?? changed.count
      changed.replaceSubrange(
        index..<min(index + 1, changed.count),
        with: newValue.map { [Entry(key: key, value: $0)] } ?? []
      )
      self = .mapping(changed)
    }
  }

  /// As YAML that reads as the same tree.
  package var text: String { block(indentation: "") }

  private func block(indentation: String) -> String {
    entries.map { (entry: Entry) -> String in
      let start: String = "\(indentation)\(Self.quote(entry.key)):"
      guard !entry.value.entries.isEmpty else { return "\(start) \(entry.value.flow)\n" }
      return start + "\n" + entry.value.block(indentation: indentation + "  ")
    }.joined()
  }

  private var flow: String {
    switch self {
    case .scalar(let text): Self.quote(text)
    case .empty: ""
    case .list(let items): "[" + items.map(\.flow).joined(separator: ", ") + "]"
    case .mapping(let entries):
      "{" + entries.map { "\(Self.quote($0.key)): \($0.value.flow)" }.joined(separator: ", ") + "}"
    }
  }

  /// A scalar that reads as this text: in double quotes, unless it is a simple word.
  package static func quote(_ text: String) -> String {
    let isWord: Bool = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
    if isWord, text.first?.isLetter == true, text.lowercased() != "null" { return text }
    let escaped: [String] = text.unicodeScalars.map { (scalar: Unicode.Scalar) -> String in
      if scalar == "\"" || scalar == "\\" { return "\\\(scalar)" }
      if (0x20..<0x7f).contains(scalar.value) { return String(scalar) }
      let digits = String(scalar.value, radix: 16)
      return "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
    }
    return "\"" + escaped.joined() + "\""
  }
}
