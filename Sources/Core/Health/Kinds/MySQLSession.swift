// A login to MySQL or MariaDB, and then one or two queries for each attempt, for which the account needs no privilege.

import Protocols

/// The conversation with a MySQL or MariaDB server.
package struct MySQLSession: Dialogue {
  private enum Query: String {
    case readOnly = "SELECT @@global.read_only"
    case galera =
      "SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_cluster_status', 'wsrep_local_state', 'wsrep_local_state_comment')"
  }

  private enum State {
    case loggingIn(MySQLLogin)
    case querying(Query, MySQLResult)
    case idle
  }

  /// The server ends this session: it shuts down, an operator killed it, or it was idle. A new one shows how the server is.
  private static let endsOfSession: Set<Int> = [1053, 1927, 4031]

  private let probe: MySQLProbe
  private var reader: MySQLReader = MySQLReader()
  private var state: State

  package init(_ probe: MySQLProbe, _ credentials: Credentials) {
    self.probe = probe
    state = .loggingIn(MySQLLogin(probe, credentials))
  }

  package var faultSoFar: ProbeOutcome? {
    if case .loggingIn(let login) = state { login.fault } else { nil }
  }

  package var canGoOn: Bool {
    if case .idle = state { reader.isEmpty } else { false }
  }

  /// Without it the server logs an aborted connection.
  package var farewell: [UInt8] {
    if case .loggingIn = state { [] } else { MySQLPacket.quit.bytes }
  }

  package mutating func question() -> [UInt8] {
    guard case .loggingIn(var login) = state else { return ask(firstQuery) }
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
      // Whatever followed in the clear could be anybody's.
      case .startTLS where !reader.isEmpty: return .failed(.malformed("a packet out of turn"))
      case let end: return end
      }
    }
    return replies.isEmpty ? .incomplete : .reply(replies)
  }

  private var firstQuery: Query { probe.galera == nil ? .readOnly : .galera }

  private mutating func ask(_ query: Query) -> [UInt8] {
    state = .querying(query, MySQLResult())
    return MySQLPacket.query(query.rawValue).bytes
  }

  private mutating func take(_ next: MySQLReader.Progress) -> DialogueProgress {
    switch next {
    case .malformed(let bytes): return .complete(fault: .malformed("not MySQL"), said: ReceivedText.shown(bytes))
    case .packet(let packet):
      guard let (code, text) = packet.error else { return take(packet) }
      if case .loggingIn(let login) = state { return .failed(login.fault ?? .loginFailed(because: text)) }
      return Self.endsOfSession.contains(code)
        ? .incomplete : .failed(.unexpected("\(code) \(ReceivedText.shown(text, atMost: 160))"))
    }
  }

  private mutating func take(_ packet: MySQLPacket) -> DialogueProgress {
    switch state {
    case .loggingIn(var login):
      if case .going(let progress) = login.take(packet) {
        state = .loggingIn(login)
        return progress
      }
      let query: [UInt8] = ask(firstQuery)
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
        return query == .galera ? judge(galera: rows) : judge(readOnly: rows)
      }
    case .idle: return .failed(.malformed("a packet out of turn"))
    }
  }

  private func judge(readOnly rows: [[String]]) -> DialogueProgress {
    guard rows.count == 1, let value = rows.first?.first else { return .failed(.malformed("no value for read_only")) }
    // From MariaDB 12 on it is a word, and there are several for "on".
    let found: DatabaseRole = ["0", "OFF"].contains(value) ? .primary : .replica
    return found.verdict(expecting: probe.role)
  }

  private mutating func judge(galera rows: [[String]]) -> DialogueProgress {
    func value(_ name: String) -> String? { rows.first { $0.first?.lowercased() == name }?.last }
    guard let number = value("wsrep_local_state") else { return .failed(.wrongRole("it is no Galera node")) }
    let component: String = value("wsrep_cluster_status") ?? ""
    guard component == "Primary" else {
      return .failed(.wrongRole("its Galera component is \(ReceivedText.shown(component))"))
    }
    let said: String = "its Galera state is \(ReceivedText.shown(value("wsrep_local_state_comment") ?? number))"
    let (donor, synced): (String, String) = ("2", "4")
    guard number == synced || number == donor && probe.galera == .syncedOrDonor else {
      return .failed(.wrongRole(said))
    }
    return probe.role == nil ? .complete(fault: nil, said: said) : .reply(ask(.readOnly))
  }
}
