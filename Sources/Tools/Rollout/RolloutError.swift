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

  func with(hint: String) -> RolloutError { RolloutError(kind, message, details: details, hint: hint) }
}
