// Parse errors with a suggested fix.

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
