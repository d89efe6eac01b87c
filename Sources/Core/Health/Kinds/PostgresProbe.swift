// The PostgreSQL probe sends a startup message. Any authentication request counts as healthy, because the server first
// checks whether it accepts connections at all. Its role, and whether a connection slot is free for the user, show only
// after a login (PostgresSession). The SQLSTATE codes are in the appendix "PostgreSQL Error Codes" of its manual.

import Base
import Protocols

/// The settings of a PostgreSQL probe.
package struct PostgresProbe: Codable, Hashable, Sendable {
  package var target: Target
  package var user: String
  /// Nil for the database named after the user.
  package var database: String?
  /// The file with the password, read for each new connection; nil for no password.
  package var passwordFile: String?
  /// The TLS settings, or nil for no TLS.
  package var tls: TLSSettings?
  /// The required replication role, or nil to accept either.
  package var role: DatabaseRole?
  /// Whether the database connection stays open between attempts, if the probe logs in.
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

  /// Whether the probe must log in successfully. Otherwise a reply to the startup message is enough.
  package var logsIn: Bool { passwordFile != nil || role != nil }

  var startup: [UInt8] {
    PostgresRequest.startup([("user", user), ("database", database ?? user), ("application_name", "baton")])
  }
}

extension PostgresProbe: Probing {
  package static let traits = ProbeTraits(
    name: "postgres",
    tag: [5],
    subject: .database(programs: ["postgres", "postmaster", "pgbouncer"], allowsBareConnections: true),
    hasPublicArguments: true
  )

  package var summary: String { "\(target)\(role.map { " as \($0.rawValue)" } ?? "")" }
  package var readable: String { "PostgreSQL \(summary)" }
  package var noticesEnd: Bool { logsIn && isHeld }
  package var contact: ProbeContact? { ProbeContact(target: target, tls: tls, passwordFile: passwordFile, role: role) }

  package var fingerprint: Fields {
    let login = Fields(passwordFile, tls, role?.rawValue, isHeld)
    return Fields(target, user, database, OptionalField("login", login, isUsed: logsIn || tls != nil || !isHeld))
  }

  package mutating func move(to endpoint: Endpoint) -> ProbeSpecification.Kind? {
    target = .endpoint(endpoint)
    return .postgres(self)
  }
}

/// The conversation with a PostgreSQL server without a login, which is over after the first answer.
package struct PostgresDialogue: Dialogue {
  private let probe: PostgresProbe
  private var reader = PostgresReader()
  package private(set) var closingBytes: [UInt8] = []

  package init(_ probe: PostgresProbe) { self.probe = probe }

  package var faultSoFar: ProbeOutcome? { nil }

  package mutating func question() -> [UInt8] { probe.startup }

  package mutating func hear(_ bytes: some Collection<UInt8>) -> DialogueProgress {
    reader.add(bytes)
    switch reader.next() {
    case nil, .row, .ready: return .incomplete
    case .malformed(let bytes): return .complete(fault: .malformed("not PostgreSQL"), said: ReceivedText.shown(bytes))
    case .authentication(.ok):
      // The server accepted the login without a password, so the connection must end with a Terminate message.
      closingBytes = PostgresRequest.terminate
      return .complete(fault: nil, said: "accepts the connection without authentication")
    case .authentication: return .complete(fault: nil, said: "requests authentication")
    case .error(let code, let message): return Self.verdict(onError: code, message)
    }
  }

  /// Returns the result for an error response. An authentication error passes, because it shows that the server works.
  static func verdict(onError code: String, _ text: String) -> DialogueProgress {
    let message = ReceivedText.shown(text)
    let said = "\(ReceivedText.shown(code)) \(message)"
    return switch code {
    // Invalid authorization specification: no such user, no entry for the host.
    case let code where code.hasPrefix("28"): .complete(fault: nil, said: said)
    // Cannot connect now: starting up, shutting down, in recovery.
    case "57P03": .complete(fault: .unexpected(message), said: said)
    // The limit of the server, the database or the user is reached, or only reserved connections remain.
    case "53300": .complete(fault: .tooManyConnections(text), said: said)
    default: .complete(fault: .unexpected(said), said: said)
    }
  }
}

/// Negotiates TLS with a PostgreSQL server, and then runs the inner dialogue over the encrypted connection.
package struct PostgresOverTLS<Inner: Dialogue>: Dialogue {
  private var inner: Inner
  private var isAgreed = false

  package init(_ inner: Inner) { self.inner = inner }

  package var faultSoFar: ProbeOutcome? { inner.faultSoFar }
  package var canGoOn: Bool { isAgreed && inner.canGoOn }
  package var closingBytes: [UInt8] { inner.closingBytes }
  package var evidence: RoleEvidence? { inner.evidence }
  package var warning: String? { inner.warning }

  package mutating func question() -> [UInt8] { isAgreed ? inner.question() : PostgresRequest.tls }

  package mutating func hear(_ bytes: some Collection<UInt8>) -> DialogueProgress {
    if isAgreed { return inner.hear(bytes) }
    switch bytes.first {
    case nil: return .incomplete
    // The `S` must arrive alone, because cleartext after it may have been injected by an attacker.
    case UInt8(ascii: "S") where bytes.count == 1:
      isAgreed = true
      return .startTLS(after: [])
    case UInt8(ascii: "N"): return .failed(.tls("the server does not speak TLS"))
    case UInt8(ascii: "E"): return .failed(.unexpected("the server reports an error before TLS; see its log"))
    default: return .complete(fault: .malformed("not PostgreSQL"), said: ReceivedText.shown(bytes))
    }
  }
}
