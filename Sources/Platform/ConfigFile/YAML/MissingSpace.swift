// To YAML, `alpha:200` and `alpha=200` are one word each. The errors that follow from that all miss the cause.

import Base

/// A key that is joined to its value.
struct MissingSpace {
  let key: String
  private let separator: Character

  init?(in text: some StringProtocol) {
    key = String(text.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) })
    let rest = String(text.dropFirst(key.count))
    guard !key.isEmpty, rest.count > 1, let first = rest.first, ":=".contains(first), !rest.hasPrefix(": ") else {
      return nil
    }
    // Addresses and URLs have colons of their own.
    guard !rest.hasPrefix("://"), IPAddress(key) == nil, IPAddress(String(text.prefix { $0 != "/" })) == nil else {
      return nil
    }
    separator = first
  }

  /// The value is not quoted, since it may be a password.
  var message: String {
    separator == ":" ? "a space is missing after the `:` of \(quoted(key))" : "\(quoted(key)) has `=` in place of `:`"
  }

  var suggestion: String { "write `key: value`" }

  /// Reports such keys among the entries of a mapping, and mends them so that no further error follows.
  static func mend(_ entries: [YAMLNode.Entry], _ diagnostics: DiagnosticCollector) -> [YAMLNode.Entry] {
    guard entries.contains(where: \.value.isEmpty) else { return entries }
    var keys = Set<String>(entries.map(\.key.value))
    return entries.compactMap { (entry: YAMLNode.Entry) -> YAMLNode.Entry? in
      guard entry.value.isEmpty, let slip = MissingSpace(in: entry.key.value) else { return entry }
      diagnostics.error(at: entry.key.position, slip.message, slip.suggestion)
      guard keys.insert(slip.key).inserted else { return nil }
      return YAMLNode.Entry(
        key: Located(value: slip.key, position: entry.key.position),
        value: YAMLNode(content: .unusable, position: entry.value.position)
      )
    }
  }
}
