import Control

/// Why a run has ended before its goal.
package struct RolloutError: Error, Hashable, Sendable {
  package enum Kind: Sendable {
    /// The file is wrong, here or for one of the hosts.
    case invalid
    /// A host is not reached, or no longer.
    case unreachable
    /// A change is not safe, or a step did not have its effect.
    case failed
  }

  package let kind: Kind
  package let message: String
  /// What a host has said about it.
  package var details: [String]
  package var hint: String?

  package init(_ kind: Kind, _ message: String, details: [String] = [], hint: String? = nil) {
    (self.kind, self.message, self.details, self.hint) = (kind, message, details, hint)
  }

  init(_ release: UnsupportedRelease) {
    self.init(.failed, printable(release.problem), hint: printable(release.remedy))
  }

  /// One error for the obstacles of several hosts; nil for none.
  static func combining(_ errors: [RolloutError]) -> RolloutError? {
    guard errors.count > 1 else { return errors.first }
    let lines: [String] = errors.flatMap { (error: RolloutError) -> [String] in
      let line: String = [error.message, error.hint].compactMap(\.self).joined(separator: "; ")
      return [line] + error.details.map { "  " + $0 }
    }
    let kind: Kind = errors.contains { $0.kind == .unreachable } ? .unreachable : .failed
    return RolloutError(kind, "\(errors.count) hosts are not ready", details: lines)
  }

  func with(hint: String) -> RolloutError { RolloutError(kind, message, details: details, hint: hint) }
}
