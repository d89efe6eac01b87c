// A login to MySQL or MariaDB, and then the queries of `MySQLFacts` in each attempt. Queries that need a privilege are
// optional.

import Base
import Protocols

/// The conversation with a MySQL or MariaDB server.
package struct MySQLSession: Dialogue {
  private typealias Query = MySQLFacts.Query

  private enum State {
    case loggingIn(MySQLLogin)
    case querying(Query, MySQLResult)
    case idle
  }

  /// The server ends this session: it shuts down, an operator killed it, or it was idle. A new one shows how the server
  /// is.
  private static let endsOfSession: Set<Int> = [1053, 1927, 4031]

  private let probe: MySQLProbe
  private var reader = MySQLReader()
  private var state: State
  private var facts: MySQLFacts
  private var optional: [Query: OptionalQuestion] = [:]
  /// Stands in for the time of the server's start while that is too recent to tell it from a restart.
  private let session: UInt64?
  /// The previous answer's role and instance.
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

  /// Without it the server logs an aborted connection.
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
      // Cleartext that follows may have been injected.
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
    // One session has one server. The stand-in gives way to the start time, but not in the answer that shows a
    // promotion.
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
      if case .loggingIn(let login) = state { return .failed(login.fault ?? .loginFailed(because: text)) }
      if Self.endsOfSession.contains(code) { return .incomplete }
      let error: String = "\(code) \(ReceivedText.shown(text, atMost: 160))"
      guard case .querying(let query, _) = state, !facts.requires(query) else { return .failed(.unexpected(error)) }
      optional[query]?.noteRefusal("cannot ask \(query.subject): \(error)")
      return goOn(after: query)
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
      // A later method of the account may have let it in, but nothing stands in for TLS.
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
