// What a probe asks of PostgreSQL: to begin a session. Whatever the server then demands, it serves: before it asks who
// is there, it says whether it takes connections at all. No password is ever sent. Whether a connection slot is
// free for a user it says only after the login, so a probe that is asked for a password does not learn that.
// The SQLSTATE codes are in the appendix "PostgreSQL Error Codes" of its manual.

import Protocols

/// The beginning of a session.
package struct PostgresProbe: Codable, Hashable, Sendable {
  /// Where the server listens.
  package var target: Target
  /// Who asks.
  package var user: String
  /// What for; nil for the database of the user's name.
  package var database: String?
  /// The file with the password, read for each new connection; nil for no password.
  package var passwordFile: String?
  /// How TLS is spoken; nil when it is not.
  package var tls: TLSSettings?
  /// The part that the server must play; nil when either will do.
  package var role: DatabaseRole?
  /// Whether the session of a probe that logs in stays open between attempts.
  package var isHeld: Bool

  package init(
    target: Target,
    user: String = "postgres",
    database: String? = nil,
    passwordFile: String? = nil,
    tls: TLSSettings? = nil,
    role: DatabaseRole? = nil,
    isHeld: Bool = true
  ) {
    self.target = target
    self.user = user
    self.database = database
    self.passwordFile = passwordFile
    self.tls = tls
    self.role = role
    self.isHeld = isHeld
  }

  /// Whether the server must let the probe in, rather than only answer.
  package var logsIn: Bool { passwordFile != nil || role != nil }
}

/// The conversation with a PostgreSQL server, which is over after the first answer.
package struct PostgresDialogue: Dialogue {
  private let probe: PostgresProbe
  private var reader: PostgresReader = PostgresReader()
  package private(set) var farewell: [UInt8] = []

  package init(_ probe: PostgresProbe) { self.probe = probe }

  package var faultSoFar: ProbeOutcome? { nil }

  package mutating func question() -> [UInt8] {
    PostgresRequest.startup([
      ("user", probe.user), ("database", probe.database ?? probe.user), ("application_name", "baton"),
    ])
  }

  package mutating func hear(_ bytes: some Collection<UInt8>) -> DialogueProgress {
    switch reader.take(bytes) {
    case .incomplete: .incomplete
    case .malformed(let bytes): .complete(fault: .malformed("not PostgreSQL"), said: ReceivedText.shown(bytes))
    case .authentication(let method): authentication(demanded: method)
    case .error(let code, let message): Self.verdict(onError: code, message)
    }
  }

  private mutating func authentication(demanded method: UInt32) -> DialogueProgress {
    guard method == 0 else { return .complete(fault: nil, said: "requests authentication") }
    // It lets us in as we are, so we take leave: Terminate.
    farewell = PostgresRequest.terminate
    return .complete(fault: nil, said: "accepts the connection without authentication")
  }

  /// Only an error that says something about the service is a fault: one about who asks is an answer.
  private static func verdict(onError code: String, _ text: String) -> DialogueProgress {
    let message = ReceivedText.shown(text)
    let said = "\(ReceivedText.shown(code)) \(message)"
    return switch code {
    // Invalid authorization specification: no such user, no entry for the host.
    case let code where code.hasPrefix("28"): .complete(fault: nil, said: said)
    // Cannot connect now: starting up, shutting down, in recovery.
    case "57P03": .complete(fault: .unexpected(message), said: said)
    case "53300": .complete(fault: .unexpected("too many connections: \(message)"), said: said)
    default: .complete(fault: .unexpected(said), said: said)
    }
  }

}
