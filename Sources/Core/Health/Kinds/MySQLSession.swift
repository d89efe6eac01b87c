// A login to MySQL or MariaDB, and then the queries of `MySQLFacts` in each attempt. Queries that need a privilege are
// optional.

import Base
import Protocols

package struct MySQLSession: Dialogue {
  private typealias Query = MySQLFacts.Query

  private enum State {
    case loggingIn(MySQLLogin)
    case querying(Query, MySQLResult)
    case idle
  }

  /// The error codes with which the server closes a connection: shutdown, KILL and idle timeout. They do not fail the
  /// probe by themselves; a new connection shows whether the server is healthy.
  private static let endsOfSession: Set<Int> = [1053, 1927, 4031]

  private let probe: MySQLProbe
  private var reader = MySQLReader()
  private var state: State
  private var facts: MySQLFacts
  private var optional: [Query: OptionalQuestion] = [:]
  /// A random id of this connection. It identifies the server process while its uptime is too short to detect a
  /// restart.
  private let session: UInt64?
  /// The role and server instance found by the previous attempt.
  private var previous: RoleEvidence?
  package private(set) var evidence: RoleEvidence?

  package init(_ probe: MySQLProbe, _ credentials: Credentials) {
    (self.probe, facts) = (probe, MySQLFacts(probe))
    session = probe.isHeld ? fnv1a(credentials.random) : nil
    state = .loggingIn(MySQLLogin(probe, credentials))
  }

  package var faultSoFar: ProbeOutcome? {
    if case .loggingIn(let login) = state { login.fault } else { nil }
  }

  package var warning: String? { Query.allCases.lazy.filter(facts.needs).compactMap { optional[$0]?.warning }.first }

  package var canGoOn: Bool {
    if case .idle = state { reader.isEmpty } else { false }
  }

  /// The COM_QUIT packet, without which the server logs an aborted connection. Empty during the login.
  package var closingBytes: [UInt8] {
    if case .loggingIn = state { [] } else { MySQLPacket.quit.bytes }
  }

  package mutating func question() -> [UInt8] {
    guard case .loggingIn(var login) = state else { return begin() }
    defer { state = .loggingIn(login) }
    return login.opening()
  }

  package mutating func hear(_ bytes: some Collection<UInt8>) -> DialogueProgress {
    reader.add(bytes)
    var replies: [UInt8] = []
    while let next = reader.next() {
      switch take(next) {
      case .incomplete: continue
      case .reply(let bytes): replies += bytes
      // Cleartext received just before the TLS handshake may have been injected by an attacker.
      case .startTLS where !reader.isEmpty: return .failed(.malformed("a packet out of turn"))
      case let end: return end
      }
    }
    return replies.isEmpty ? .incomplete : .reply(replies)
  }

  private mutating func begin() -> [UInt8] {
    (facts, evidence) = (MySQLFacts(probe), nil)
    return nextQuery(after: nil).map { ask($0) } ?? []
  }

  private mutating func nextQuery(after last: Query?) -> Query? {
    let rest: [Query] = last.map { last in Array(Query.allCases.drop { $0 != last }.dropFirst()) } ?? Query.allCases
    for query in rest where facts.needs(query) {
      if optional[query, default: OptionalQuestion()].isDue() { return query }
    }
    return nil
  }

  private mutating func goOn(after query: Query) -> DialogueProgress {
    if let next = nextQuery(after: query) { return .reply(ask(next)) }
    (state, evidence) = (.idle, facts.evidence)
    // The server cannot restart during one connection, so its instance id is kept. The connection's random id is
    // replaced by the start time once that is known, but not along with a role change, which would hide a promotion.
    let keepsInstance: Bool = previous.map { $0.instance != session || $0.role != evidence?.role } ?? false
    let instance: UInt64? = keepsInstance ? previous?.instance : evidence?.instance ?? session
    evidence?.instance = instance
    previous = evidence ?? previous
    return facts.verdict
  }

  private mutating func ask(_ query: Query) -> [UInt8] {
    state = .querying(query, MySQLResult())
    return MySQLPacket.query(query.text).bytes
  }

  private mutating func take(_ next: MySQLReader.Progress) -> DialogueProgress {
    switch next {
    case .malformed(let bytes): return .complete(fault: .malformed("not MySQL"), said: ReceivedText.shown(bytes))
    case .packet(let packet):
      guard let (code, text) = packet.error else { return take(packet) }
      if case .loggingIn(let login) = state { return .failed(login.fault ?? Self.outcome(ofLoginError: code, text)) }
      if Self.endsOfSession.contains(code) { return .incomplete }
      let error: String = "\(code) \(ReceivedText.shown(text, atMost: 160))"
      guard case .querying(let query, _) = state, !facts.requires(query) else { return .failed(.unexpected(error)) }
      optional[query]?.noteRefusal("cannot ask \(query.subject): \(error)")
      return goOn(after: query)
    }
  }

  private static func outcome(ofLoginError code: Int, _ text: String) -> ProbeOutcome {
    switch code {
    // The server's `max_connections` and `max_user_connections`.
    case 1040, 1203: .tooManyConnections(text)
    // An account's own limit. Its hourly quotas have the same code.
    case 1226 where text.split(separator: "'" as Character).contains("max_user_connections"): .tooManyConnections(text)
    default: .loginFailed(because: text)
    }
  }

  private mutating func take(_ packet: MySQLPacket) -> DialogueProgress {
    switch state {
    case .loggingIn(var login):
      if case .going(let progress) = login.take(packet) {
        state = .loggingIn(login)
        return progress
      }
      let query: [UInt8] = begin()
      // A login that was given up may still succeed by another of the account's methods, but missing TLS always fails.
      if let fault = login.fault, case .tls = fault { return .failed(fault) }
      return .reply(query)
    case .querying(let query, var result):
      switch result.take(packet.payload) {
      case .incomplete:
        state = .querying(query, result)
        return .incomplete
      case .malformed: return .failed(.malformed("not the result of a query"))
      case .complete(let rows):
        state = .idle
        optional[query]?.noteAnswer()
        return facts.take(rows, of: query).map { .failed($0) } ?? goOn(after: query)
      }
    case .idle: return .failed(.malformed("a packet out of turn"))
    }
  }
}
