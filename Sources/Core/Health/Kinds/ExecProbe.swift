// A custom check: a program whose exit status is the verdict.

import Base

/// A program to run and whom to run it as.
package struct ExecProbe: Codable, Hashable, Sendable {
  /// The absolute path of the executable, and its arguments.
  package var arguments: [String]
  /// A name in /etc/passwd, or `UID:GID`.
  package var user: String

  package init(arguments: [String], user: String) {
    self.arguments = arguments
    self.user = user
  }
}

extension ExecProbe: Probing {
  package static let traits = ProbeTraits(
    name: "exec",
    tag: [7],
    subject: .serviceIndirectly,
    hasPublicArguments: false
  )

  package var summary: String { arguments.joined(separator: " ") }
  package var readable: String { "\(summary) as \(user)" }
  package var noticesEnd: Bool { false }
  package var contact: ProbeContact? { nil }
  package var fingerprint: Fields { Fields(arguments, user) }
  package func move(to endpoint: Endpoint) -> ProbeSpecification.Kind? { nil }
}
