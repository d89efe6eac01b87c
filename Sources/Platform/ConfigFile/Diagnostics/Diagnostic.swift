// What is wrong with a file, said so that a tired person can act on it: where, what was found, what was expected, and
// the way out. A file is read to its end before anything is said, so one run shows every mistake.

import Base

/// A place in a text, both numbers counted from 1, columns in characters (Unicode scalars).
package struct SourcePosition: Hashable, Comparable, Sendable {
  package let line: Int
  package let column: Int
  /// The line of the YAML alias through which this place was reached; 0 when there is none.
  package let aliasLine: Int

  package init(line: Int, column: Int, aliasLine: Int = 0) {
    self.line = line
    self.column = column
    self.aliasLine = aliasLine
  }

  /// The file as a whole, such as one that cannot be opened.
  package static let wholeFile = SourcePosition(line: 0, column: 0)

  /// The same place, reached through the alias in a line.
  func through(aliasLine: Int) -> SourcePosition { SourcePosition(line: line, column: column, aliasLine: aliasLine) }

  package static func < (a: SourcePosition, b: SourcePosition) -> Bool {
    (a.line, a.column, a.aliasLine) < (b.line, b.column, b.aliasLine)
  }
}

/// One mistake, or one thing that an operator will want to know.
package struct Diagnostic: Hashable, Sendable {
  /// Whether the file can be used all the same.
  package enum Severity: String, Hashable, Sendable {
    case error
    case warning
  }

  /// The file's name as the caller gave it.
  package let file: String
  /// Where in the file; `wholeFile` when no line is to blame.
  package let position: SourcePosition
  /// Whether the file is refused.
  package let severity: Severity
  /// What was found and what was expected.
  package let message: String
  /// The way out: what to write or to run; nil when the message says it.
  package let suggestion: String?
  /// Message and suggestion for readers who may not see the file; nil where they quote no value of it.
  var publicText: UnreadableText?
  package var hazards: [Hazard] = []

  package init(
    file: String,
    position: SourcePosition,
    severity: Severity,
    message: String,
    suggestion: String? = nil
  ) {
    self.file = file
    self.position = position
    self.severity = severity
    self.message = message
    self.suggestion = suggestion
  }

  package func causing(_ hazard: Hazard?) -> Diagnostic {
    var marked: Diagnostic = self
    if let hazard { marked.hazards.append(hazard) }
    return marked
  }

  /// The same diagnostic as a warning, which does not keep the file from being used.
  package var asWarning: Diagnostic {
    Diagnostic(file: file, position: position, severity: .warning, message: message, suggestion: suggestion)
  }

  /// The same for log and status, which reach users who may not read the file.
  package var withoutValues: Diagnostic {
    guard let text: UnreadableText = publicText else { return self }
    return Diagnostic(
      file: file,
      position: position,
      severity: severity,
      message: text.message,
      suggestion: text.suggestion
    )
  }

  package var line: Int { position.line }
  package var column: Int { position.column }
}

extension Diagnostic: CustomStringConvertible {
  /// One line that editors and terminals can jump to: ``baton.yaml:12:5: error: unknown key `intervall`; did you …``.
  package var description: String {
    let place = position == .wholeFile ? file : "\(file):\(line):\(column)"
    let use: String = position.aliasLine == 0 ? "" : " (through the alias in line \(position.aliasLine))"
    return "\(place)\(DiagnosticLine.marker(of: severity))\(message)\(use)" + (suggestion.map { "; " + $0 } ?? "")
  }
}

/// Why a file was refused: every mistake in it, in the order of the file. Nothing of a refused file is used.
package struct ConfigurationErrors: Error, Hashable, Sendable, CustomStringConvertible {
  /// At least one error; warnings found on the way are among them.
  package let diagnostics: [Diagnostic]
  /// The nodes' names, if the only error is that the host name matches none. DHCP may set the host name late.
  package let awaitedNames: [String]

  package init(_ diagnostics: [Diagnostic], awaitedNames: [String] = []) {
    self.diagnostics = diagnostics
    self.awaitedNames = awaitedNames
  }

  package var withoutValues: ConfigurationErrors {
    ConfigurationErrors(diagnostics.map(\.withoutValues), awaitedNames: awaitedNames)
  }

  /// One line for each.
  package var description: String { diagnostics.map(\.description).joined(separator: "\n") }
}
