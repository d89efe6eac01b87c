// In a file with errors, a password may appear anywhere. So the log and the status quote only keys, and no values.

import Base

/// The words that a message about a refused file may quote to everybody.
struct PublicWords {
  private var words: Set<String> = ["[", "]", "{", "}", ":", ",", "key: value", "true", "false"]

  mutating func add(_ keys: [String]) { words.formUnion(keys) }

  /// The same errors, each with its public text.
  func marking(_ errors: ConfigurationErrors) -> ConfigurationErrors {
    let marked: [Diagnostic] = errors.diagnostics.map { diagnostic in
      let message: String = elide(diagnostic.message)
      let isPublic = message == diagnostic.message && diagnostic.suggestion.map(elide) == diagnostic.suggestion
      guard !isPublic, diagnostic.position != .wholeFile else { return diagnostic }
      var result = diagnostic
      result.publicText = UnreadableText(message, "run `baton check` on the file for details")
      return result
    }
    return ConfigurationErrors(marked, awaitedNames: errors.awaitedNames)
  }

  /// Leaves out all from the first quoted value to the last backtick, since a value may contain backticks itself.
  private func elide(_ text: String) -> String {
    let parts: [String] = text.utf8.split(separator: UInt8(ascii: "`"), omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    guard let first: Int = stride(from: 1, to: parts.count, by: 2).first(where: { !words.contains(parts[$0]) }) else {
      return text
    }
    return parts[..<first].joined(separator: "`") + "`…`" + (parts.last ?? "")
  }
}
