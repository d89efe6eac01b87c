/// A diagnostic from a daemon.
///
/// Every release sends only the printed line, so the words that this type writes and reads must not change.
package struct DiagnosticLine {
  package let isError: Bool

  package init(decoding line: String) {
    isError = line.contains(Self.marker(of: .error))
  }

  static func marker(of severity: Diagnostic.Severity) -> String { ": \(severity.rawValue): " }
}
