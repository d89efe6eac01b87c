// The answer of a database that has no connection left for the probe. It states no role.

import Protocols

extension ProbeOutcome {
  /// Flight recordings and the prober's results carry the fact only as this prefix, so it must not change.
  private static let connectionLimit = "too many connections: "

  /// Returns the failure for a database at its connection limit, given the server's message.
  package static func tooManyConnections(_ message: String) -> ProbeOutcome {
    .unexpected(connectionLimit + ReceivedText.shown(message, atMost: 160))
  }

  package var isTooManyConnections: Bool {
    if case .unexpected(let cause) = self { cause.hasPrefix(Self.connectionLimit) } else { false }
  }
}
