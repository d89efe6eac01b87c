// Gathers errors and warnings while one file is read, so that one run shows all of them.

import Base

/// Lists up to `limit` errors and as many warnings. Further errors are only counted: such a file is the wrong file.
final class DiagnosticCollector {
  static let limit = 100

  /// The file's name, for messages.
  let file: String
  private var found: [Diagnostic] = []
  private var known: Set<Diagnostic> = []
  private var errorCount: Int = 0
  private var warningCount: Int = 0
  private var unlisted = 0
  private var heldWarnings: [Located<UnreadableText>] = []
  /// The nodes' names, once it is an error that this host has none of them.
  var missedNames: [String] = []
  /// By line: characters that may well be meant, and are named only if their line has an error.
  var suspects: [Int: Located<LookAlike>] = [:]
  var publicWords = PublicWords()

  init(file: String) {
    self.file = file
  }

  func error(at position: SourcePosition, _ message: String, _ suggestion: String? = nil) {
    nameSuspect(inLine: position.line)
    add(.error, position, message, suggestion)
  }

  func warning(at position: SourcePosition, _ message: String, _ suggestion: String? = nil, hazard: Hazard? = nil) {
    add(.warning, position, message, suggestion, hazard)
  }

  /// Keeps a warning until the file is known to be valid: ahead of the first error, `limit` warnings would demote it.
  func holdWarning(at position: SourcePosition, _ text: UnreadableText) {
    heldWarnings.append(Located(value: text, position: position))
  }

  func releaseHeldWarnings() {
    for held in heldWarnings { warning(at: held.position, held.value.message, held.value.suggestion) }
    heldWarnings = []
  }

  /// An error that YAML may have noticed some lines after its cause.
  func syntaxError(at position: SourcePosition, _ message: String, _ suggestion: String?) {
    if let line = suspects.keys.filter({ $0 <= position.line }).max() { nameSuspect(inLine: line) }
    error(at: position, message, suggestion)
  }

  /// Whether further errors are only counted, so that callers can skip composing messages.
  var isFull: Bool { errorCount >= Self.limit }

  /// Whether more warnings are dropped.
  var isFullOfWarnings: Bool { warningCount >= Self.limit }

  var hasErrors: Bool { errorCount > 0 }

  /// Everything found, by position; what was found first comes first where two share one.
  var sorted: [Diagnostic] {
    found.enumerated().sorted { ($0.element.position, $0.offset) < ($1.element.position, $1.offset) }.map(\.element)
  }

  /// Everything found, as the error to throw.
  var errors: ConfigurationErrors {
    guard unlisted > 0, let last = sorted.last else {
      return ConfigurationErrors(sorted, awaitedNames: errorCount == 1 ? missedNames : [])
    }
    let rest = Diagnostic(
      file: file,
      position: last.position,
      severity: .error,
      message: "and \(counted(unlisted, "more error"))",
      suggestion: "is it the right file?"
    )
    return ConfigurationErrors(sorted + [rest])
  }

  private func nameSuspect(inLine line: Int) {
    guard let suspect = suspects.removeValue(forKey: line) else { return }
    warning(at: suspect.position, "this is \(suspect.value)", suspect.value.suggestion)
  }

  private func add(
    _ severity: Diagnostic.Severity,
    _ position: SourcePosition,
    _ message: String,
    _ suggestion: String?,
    _ hazard: Hazard? = nil
  ) {
    func diagnostic(at position: SourcePosition) -> Diagnostic {
      Diagnostic(file: file, position: position, severity: severity, message: message, suggestion: suggestion)
    }
    // A mistake under an anchor is one mistake, however many aliases lead to it.
    let identity: Diagnostic = diagnostic(at: position.through(aliasLine: 0))
    guard !known.contains(identity) else { return }
    switch severity {
    case .error where isFull:
      unlisted += 1
      return
    case .error where isFullOfWarnings && !hasErrors:
      // Release 0.1.0 saw nothing beyond that many findings, and a file that it accepted must still start.
      guard found.count < Self.limit * 2 else { return }
      known.insert(identity)
      let text: String = "\(message); this would be an error if \(Self.limit) warnings did not precede it"
      return found.append(
        Diagnostic(file: file, position: position, severity: .warning, message: text, suggestion: suggestion)
      )
    case .warning where isFullOfWarnings: return
    case .error: errorCount += 1
    case .warning: warningCount += 1
    }
    known.insert(identity)
    found.append(diagnostic(at: position).causing(hazard))
  }
}
