import Control

/// Tests spell kinds as scripts do, which also checks the words.
extension EventKind: ExpressibleByStringLiteral {
  package init(stringLiteral value: String) { self.init(rawValue: value) }
}
