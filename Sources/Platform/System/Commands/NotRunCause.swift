import Glibc

/// Why a program or a probe was not run.
///
/// The helper's answers and the prober's results carry only the text, so the prefixes must not change.
package struct NotRunCause: Hashable, Sendable {
  package enum Kind: Sendable {
    /// The program is unsafe to run. This travels like a shortage, so the probe keeps its verdict.
    case refusal
    /// The process has reached its limit of open files.
    case fileLimit
    case other
  }

  private static let refusalPrefix = "blocked because "

  package let kind: Kind
  package let text: String

  package init(refusedBecause reason: String) {
    kind = .refusal
    text = Self.refusalPrefix + reason
  }

  /// Recognises the text of a refusal and the description of an `Errno`.
  package init(decoding text: String) {
    self.text = text
    if text.hasPrefix(Self.refusalPrefix) {
      kind = .refusal
    } else if text.hasPrefix(Errno(code: EMFILE).name) {
      kind = .fileLimit
    } else {
      kind = .other
    }
  }
}
