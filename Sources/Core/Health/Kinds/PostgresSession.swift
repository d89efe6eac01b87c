// Logs in to PostgreSQL and queries its role in each attempt. Every release answers `pg_is_in_recovery()` for every
// user. The evidence of a promotion has a separate query, because it needs release 10 and functions that can be
// revoked.

import Base
import Protocols

/// The exchange with a PostgreSQL server for a probe that logs in.
package struct PostgresSession: Dialogue {
  private enum State {
    case loggingIn(PostgresLogin)
    /// Logged in, and the server is not ready for a query yet.
    case starting
    case querying(found: DatabaseRole?)
    /// The query for promotion evidence was sent. `row` is nil until the result arrives, or if the server refuses the
    /// query.
    case askingEvidence(DatabaseRole, row: [UInt8]?)
    case idle
  }

  private static let query: [UInt8] = PostgresRequest.query("SELECT pg_catalog.pg_is_in_recovery()")
  /// The SQLSTATE codes with which the server closes a connection: operator command, restart and idle timeout. They do
  /// not fail the probe by themselves; a new connection shows whether the server is healthy.
  private static let endsOfSession: Set<String> = ["57P01", "57P02", "57P05"]
  private static let cannotConnectNow: String = "57P03"

  private let probe: PostgresProbe
  private var reader = PostgresReader()
  private var state: State
  private var history = OptionalQuestion()
  /// Identifies the running server: a hash of its start time, or a random id of this connection until that is known.
  private var instance: UInt64?
  package private(set) var evidence: RoleEvidence?

  package init(_ probe: PostgresProbe, _ credentials: Credentials) {
    self.probe = probe
    instance = probe.isHeld ? fnv1a(credentials.random) : nil
    state = .loggingIn(PostgresLogin(probe, credentials))
  }

  package var faultSoFar: ProbeOutcome? { nil }

  package var warning: String? { history.warning }

  package var canGoOn: Bool {
    if case .idle = state { reader.isEmpty } else { false }
  }

  /// The Terminate message. Empty during the login, where the server would log it as a protocol violation.
  package var closingBytes: [UInt8] {
    if case .loggingIn = state { [] } else { PostgresRequest.terminate }
  }

  package mutating func question() -> [UInt8] {
    if case .loggingIn = state { return probe.startup }
    (state, evidence) = (.querying(found: nil), nil)
    return Self.query
  }

  package mutating func hear(_ bytes: some Collection<UInt8>) -> DialogueProgress {
    reader.add(bytes)
    var replies: [UInt8] = []
    while let message = reader.next() {
      switch take(message) {
      case .incomplete: continue
      case .reply(let bytes): replies += bytes
      case let end: return end
      }
    }
    return replies.isEmpty ? .incomplete : .reply(replies)
  }

  private mutating func take(_ message: PostgresReader.Message) -> DialogueProgress {
    switch (message, state) {
    case (.malformed(let bytes), _):
      return .complete(fault: .malformed("not PostgreSQL"), said: ReceivedText.shown(bytes))
    case (.error(let code, let text), .askingEvidence) where !Self.endsOfSession.contains(code):
      history.noteRefusal("cannot read the timeline, which tells two primaries apart: \(ReceivedText.shown(text))")
    case (.error(let code, let text), _): return verdict(onError: code, text)
    case (.authentication(let step), .loggingIn(var login)):
      let progress: DialogueProgress = login.take(step)
      state = step == .ok ? .starting : .loggingIn(login)
      return progress
    case (.ready, .starting): return .reply(question())
    case (.row([UInt8(ascii: "f")]), .querying(nil)): state = .querying(found: .primary)
    case (.row([UInt8(ascii: "t")]), .querying(nil)): state = .querying(found: .replica)
    case (.ready, .querying(let found?)):
      guard probe.role == .primary, history.isDue() else { return conclude(found, row: nil) }
      state = .askingEvidence(found, row: nil)
      return .reply(PostgresRequest.query(Self.evidenceQuery(for: found)))
    case (.row(let row), .askingEvidence(let found, nil)):
      history.noteAnswer()
      state = .askingEvidence(found, row: row)
    case (.ready, .askingEvidence(let found, let row)): return conclude(found, row: row)
    case (.authentication, _), (.row, _), (.ready, _): return .failed(.malformed("a message out of turn"))
    }
    return .incomplete
  }

  /// Returns SQL that yields one space-separated string: the server's start time, then a primary's system identifier
  /// and timeline, or a replica's number of WAL receivers.
  private static func evidenceQuery(for role: DatabaseRole) -> String {
    let facts: String =
      role == .primary
      ? "(SELECT system_identifier FROM pg_catalog.pg_control_system()), "
        + "pg_catalog.left(pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_lsn()), 8)"
      : "(SELECT pg_catalog.count(*) FROM pg_catalog.pg_stat_wal_receiver)"
    return "SELECT pg_catalog.concat_ws(' ', EXTRACT(epoch FROM pg_catalog.pg_postmaster_start_time()), \(facts))"
  }

  private mutating func conclude(_ found: DatabaseRole, row: [UInt8]?) -> DialogueProgress {
    state = .idle
    let words: [Substring] = String(decoding: row ?? [], as: UTF8.self).split(separator: " ")
    var new = RoleEvidence(role: found.evidenceRole)
    instance = words.first.map(RoleEvidence.hash) ?? instance
    new.instance = instance
    if found == .replica {
      new.isReplicating = words.count == 2 && words[1] != "0"
    } else if words.count == 3, let timeline = UInt32(words[2], radix: 16) {
      new.history = .timeline(timeline, system: RoleEvidence.hash(words[1]))
    }
    if probe.role != nil { evidence = new }
    return found.verdict(expecting: probe.role)
  }

  private func verdict(onError code: String, _ text: String) -> DialogueProgress {
    if Self.endsOfSession.contains(code) { return .incomplete }
    if code.hasPrefix("28") { return .failed(.loginFailed(because: text)) }
    // A server that is starting or stopping is certainly not in the required role, so this counts as a wrong role.
    if code == Self.cannotConnectNow, probe.role != nil { return .failed(.wrongRole(ReceivedText.shown(text))) }
    return PostgresDialogue.verdict(onError: code, text)
  }
}

/// The client side of PostgreSQL authentication, up to the server's AuthenticationOk.
private struct PostgresLogin {
  private enum State {
    case unasked
    case exchanging(SCRAM)
    case answered
  }

  private let user: String
  private let credentials: Credentials
  /// Whether the connection is local or uses verified TLS, so that the password or its MD5 hash may be sent.
  private let isPrivate: Bool
  private var state: State = .unasked

  init(_ probe: PostgresProbe, _ credentials: Credentials) {
    user = probe.user
    self.credentials = credentials
    isPrivate = probe.target.isOnThisHost || probe.tls?.verifies == true
  }

  mutating func take(_ step: PostgresAuthentication) -> DialogueProgress {
    switch (step, state) {
    case (.ok, .unasked), (.ok, .answered): return .incomplete
    case (_, .unasked): return begin(step)
    case (.saslContinue(let message), .exchanging(var exchange)):
      do throws(SCRAM.Failure) {
        let proof: [UInt8] = try exchange.clientFinal(for: message)
        state = .exchanging(exchange)
        return .reply(PostgresRequest.sasl(proof))
      } catch {
        guard case .tooManyIterations(let count) = error else { return .failed(.malformed("not SCRAM")) }
        return refuse("the password has \(count) SCRAM iterations; set it again with at most \(SCRAM.mostIterations)")
      }
    case (.saslFinal(let message), .exchanging(let exchange)) where exchange.accepts(message):
      state = .answered
      return .incomplete
    case (_, .exchanging): return refuse("the server did not prove that it knows the password")
    case (_, .answered): return .failed(.malformed("a message out of turn"))
    }
  }

  private mutating func begin(_ demand: PostgresAuthentication) -> DialogueProgress {
    state = .answered
    switch (demand, credentials.password) {
    case (.cleartext, nil), (.md5, nil), (.sasl, nil):
      return refuse("the server demands a password; add `password-file`")
    case (.cleartext, _) where !isPrivate, (.md5, _) where !isPrivate:
      let form: String = demand == .cleartext ? "in clear text" : "as an MD5 hash"
      return refuse(
        "the server demands the password \(form); use scram-sha-256 there, or TLS with a verified certificate"
      )
    case (.cleartext, let password?): return .reply(PostgresRequest.password(password))
    case (.md5(let salt), let password?):
      return .reply(PostgresRequest.md5(password, user: user, salt: salt, credentials.cryptography))
    case (.sasl(let mechanisms), let password?) where mechanisms.contains(SCRAM.mechanism):
      let exchange = SCRAM(
        password: password,
        random: credentials.random,
        cryptography: credentials.cryptography
      )
      state = .exchanging(exchange)
      return .reply(PostgresRequest.saslInitial(SCRAM.mechanism, exchange.clientFirst))
    default: return refuse("the server demands a method that Baton lacks; use scram-sha-256, peer or cert there")
    }
  }

  private func refuse(_ reason: String) -> DialogueProgress { .failed(.loginFailed(because: reason)) }
}
