// Interprets the result of a provider's run. Its lines arrive bounded and printable.

import Settings

/// Where the cloud sends a group's traffic.
package enum CloudView: Hashable, Sendable {
  case here
  /// To another host, by the provider's name for it if it gave one.
  case elsewhere(String?)
  case nowhere

  package var holder: String? { if case .elsewhere(let name) = self { name } else { nil } }
}

/// A run that gave no result.
package struct ProviderFailure: Hashable, Sendable {
  package enum Kind: String, Hashable, Sendable {
    case throttled, denied, unreachable, failed
  }

  package let action: ProviderAction
  package let kind: Kind
  package let cause: String
  /// How long the cloud wants to be left alone.
  package let retryAfter: Duration

  package init(_ action: ProviderAction, _ kind: Kind, _ cause: String, retryAfter: Duration = .zero) {
    (self.action, self.kind, self.cause, self.retryAfter) = (action, kind, cause, retryAfter)
  }
}

package enum ProviderAnswer: Hashable, Sendable {
  /// `move` or `check` has succeeded.
  case done
  case located(CloudView)
  case failed(ProviderFailure)

  /// The longest `retry-after` that is obeyed, in seconds.
  package static let longestWait: UInt32 = 3600

  /// - Parameters:
  ///   - output: The first line of standard output.
  ///   - error: The first line of standard error.
  package init(to action: ProviderAction, status: Int32, output: String?, error: String?) {
    let words: [Substring] = output?.split(separator: " ", maxSplits: 1) ?? []
    let rest: String? = words.dropFirst().first.map(String.init)
    // Output follows this phrase, by which it is hidden from those who may not read it.
    let exited: String = "exited with status \(status)"
    let complaint: String? = error.map { "\(exited): \($0)" }
    let failure: (ProviderFailure.Kind, String) -> ProviderAnswer = { .failed(.init(action, $0, complaint ?? $1)) }
    // The numbers are those of sysexits.h.
    switch (status, words.first) {
    case (0, _) where action != .locate: self = .done
    case (0, "here") where rest == nil: self = .located(.here)
    case (0, "elsewhere"): self = .located(.elsewhere(rest))
    case (0, "nowhere") where rest == nil: self = .located(.nowhere)
    case (0, _):
      let found: String = output.map { "`\($0)`" } ?? "nothing"
      let cause: String = "\(exited): expected `here`, `elsewhere` or `nowhere`, found \(found)"
      self = .failed(ProviderFailure(action, .failed, cause))
    case (75, let word):
      let seconds: UInt32 = word == "retry-after" ? rest.flatMap { UInt32($0) } ?? 0 : 0
      let wait: Duration = .seconds(min(seconds, Self.longestWait))
      self = .failed(ProviderFailure(action, .throttled, complaint ?? "the API throttles requests", retryAfter: wait))
    case (77, _): self = failure(.denied, "the API refuses the credentials")
    case (69, _): self = failure(.unreachable, "the API does not answer")
    default: self = failure(.failed, exited + (output.map { ": \($0)" } ?? ""))
    }
  }
}
