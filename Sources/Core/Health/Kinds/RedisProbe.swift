// The probe for Redis and compatible servers sends PING, and optionally queries the replication role.
//
// The commands of one attempt are pipelined. The full `INFO` follows only when the role or the replication id is new.
// Only the reply types of these commands are parsed: single lines and bulk strings
// (https://redis.io/docs/latest/develop/reference/protocol-spec/).

import Base
import Protocols

package struct RedisProbe: Codable, Hashable, Sendable {
  /// A Redis server's replication role.
  package enum Role: String, Codable, Hashable, Sendable, CaseIterable {
    case master
    case replica
  }

  package var target: Target
  /// The user that logs in (Redis 6); nil for the default one.
  package var user: String?
  /// The file with the password, read for each new connection; nil for no login.
  package var passwordFile: String?
  /// The required replication role, or nil to accept either.
  package var role: Role?
  /// The TLS settings, or nil for no TLS.
  package var tls: TLSSettings?

  package init(
    target: Target,
    user: String? = nil,
    passwordFile: String? = nil,
    role: Role? = nil,
    tls: TLSSettings? = nil
  ) {
    self.tls = tls
    self.target = target
    self.user = user
    self.passwordFile = passwordFile
    self.role = role
  }
}

extension RedisProbe: Probing {
  package static let traits = ProbeTraits(
    name: "redis",
    tag: [4],
    subject: .database(programs: ["redis-server", "valkey-server"], allowsBareConnections: true),
    hasPublicArguments: true
  )

  package var summary: String { "\(target)\(role.map { " as \($0.rawValue)" } ?? "")" }
  package var readable: String { "Redis \(summary)" }
  package var noticesEnd: Bool { true }

  package var contact: ProbeContact? {
    ProbeContact(
      target: target,
      tls: tls,
      passwordFile: passwordFile,
      role: role.map { $0 == .master ? .primary : .replica }
    )
  }

  package var fingerprint: Fields {
    Fields(target, user, passwordFile, role?.rawValue, OptionalField("tls", tls, isUsed: tls != nil))
  }

  package mutating func move(to endpoint: Endpoint) -> ProbeSpecification.Kind? {
    target = .endpoint(endpoint)
    return .redis(self)
  }
}

package struct RedisDialogue: Dialogue {
  private enum Command { case authenticate, ping, role, details }

  private let role: RedisProbe.Role?
  private var login: [[UInt8]]?
  private var awaited: [Command] = []
  private var reader = RedisReplyReader()
  private var said = ""
  /// The answer to `INFO replication` in this attempt.
  private var replication: RedisInfo?
  /// The cached full `INFO` (nil if refused), and the `INFO replication` reply that caused it to be requested.
  private var details: (info: RedisInfo?, after: RedisInfo)?
  package private(set) var warning: String?
  package private(set) var faultSoFar: ProbeOutcome?
  /// False after a failed login, because only a new connection reads the password file again.
  package private(set) var canGoOn = true

  /// - Parameter password: Sent with AUTH before the first request, or nil for no login.
  package init(user: String? = nil, password: [UInt8]? = nil, role: RedisProbe.Role? = nil) {
    self.role = role
    login = password.map { [Array("AUTH".utf8)] + (user.map { [Array($0.utf8)] } ?? []) + [$0] }
  }

  package let closingBytes: [UInt8] = []

  package var evidence: RoleEvidence? { replication?.evidence(with: details?.info) }

  package mutating func question() -> [UInt8] {
    faultSoFar = nil
    replication = nil
    said = ""
    var bytes: [UInt8] = []
    awaited = []
    if let login {
      bytes += RedisCommand.encoded(login)
      awaited.append(.authenticate)
      self.login = nil
    }
    bytes += RedisCommand.encoded([Array("PING".utf8)])
    awaited.append(.ping)
    if role != nil {
      bytes += RedisCommand.encoded([Array("INFO".utf8), Array("replication".utf8)])
      awaited.append(.role)
    }
    return bytes
  }

  package mutating func hear(_ bytes: some Collection<UInt8>) -> DialogueProgress {
    var request: [UInt8] = []
    for byte in bytes {
      switch reader.take(byte) {
      case .incomplete:
        continue
      case .malformed(let cause):
        awaited = []
        faultSoFar = .malformed(cause)
      case .complete(let reply):
        guard !awaited.isEmpty else { return .complete(fault: .malformed("more replies than commands"), said: said) }
        let command = awaited.removeFirst()
        let fault = judge(reply, to: command)
        if command == .authenticate, fault != nil { canGoOn = false }
        faultSoFar = faultSoFar ?? fault
        // A full server sends one error and closes the connection, without reading any command.
        if fault?.isTooManyConnections == true {
          canGoOn = false
          awaited = []
        }
        if command == .role, needsDetails {
          request = RedisCommand.encoded([Array("INFO".utf8)])
          awaited.append(.details)
        }
      }
      if awaited.isEmpty { return .complete(fault: faultSoFar, said: said) }
    }
    return request.isEmpty ? .incomplete : .reply(request)
  }

  private var needsDetails: Bool {
    guard let replication, replication.replicationID != nil else { return false }
    guard let known = details?.after else { return true }
    return known.role != replication.role || known.replicationID != replication.replicationID
      || role == .replica && replication.hasNeverConnected
  }

  private mutating func judge(_ reply: RedisReply, to command: Command) -> ProbeOutcome? {
    if said.isEmpty || command == .ping { said = reply.description }
    switch (command, reply) {
    case (.details, _): return judge(details: reply)
    case (_, .error(let text)): return Self.outcome(ofError: text)
    case (.authenticate, .line("OK")), (.ping, .line("PONG")): return nil
    case (.role, .text(let text)):
      replication = RedisInfo(text)
      guard let role, let found = replication?.role else { return .malformed("no role in INFO") }
      return found == role ? nil : .wrongRole("it is a \(found.rawValue)")
    case (_, .line), (_, .text): return .unexpected(reply.description)
    }
  }

  private mutating func judge(details reply: RedisReply) -> ProbeOutcome? {
    guard let replication else { return nil }
    guard case .text(let text) = reply else {
      details = (nil, replication)
      warning = "cannot read `INFO`, which shows promotions and empty replicas: \(reply)"
      return nil
    }
    let info = RedisInfo(text)
    details = (info, replication)
    warning = nil
    let isUnusable: Bool = role == .replica && info.hasNeverConnected && !info.hasReplicatedData
    return isUnusable ? .unexpected("the replica has never synchronised with its primary") : nil
  }

  /// Translates a Redis error reply, identified by its first word, into a readable failure.
  private static func outcome(ofError text: String) -> ProbeOutcome {
    switch text.prefix(while: { $0 != " " }) {
    case "ERR" where text.hasPrefix("ERR max number of clients"): .tooManyConnections(text)
    case "LOADING": .unexpected("the server is loading its data")
    case "NOAUTH": .unexpected("the server demands a password")
    case "WRONGPASS": .unexpected("the server does not accept the password")
    case "NOPERM": .unexpected("permission denied: \(ReceivedText.shown(text))")
    case "BUSY": .unexpected("the server is busy with a script")
    case "MASTERDOWN": .unexpected("the replica has lost its master")
    default: .unexpected(ReceivedText.shown(text))
    }
  }
}
