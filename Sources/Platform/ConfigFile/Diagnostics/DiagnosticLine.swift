/// A diagnostic from a daemon or from another host's `baton check`.
///
/// Every release sends only the printed line, so the words that this type writes and reads must not change.
package struct DiagnosticLine {
  static let unknownKey = "unknown key"

  package let isError: Bool
  package let isAboutUnknownKey: Bool

  package init(decoding line: String) {
    isError = line.contains(Self.marker(of: .error))
    isAboutUnknownKey = line.contains(Self.unknownKey)
  }

  static func marker(of severity: Diagnostic.Severity) -> String { ": \(severity.rawValue): " }
}
