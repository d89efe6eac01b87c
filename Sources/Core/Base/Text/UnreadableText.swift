// What is wrong with a piece of text that somebody wrote, and what to write instead.

/// A text that is not what it should be: what is wrong, and the way out.
package struct UnreadableText: Error, Hashable, Sendable, CustomStringConvertible {
  /// What was expected and what was found.
  package let message: String
  /// What to write instead; nil when the message says it.
  package let suggestion: String?

  package init(_ message: String, _ suggestion: String? = nil) {
    self.message = message
    self.suggestion = suggestion
  }

  package var description: String { message + (suggestion.map { "; " + $0 } ?? "") }
}
