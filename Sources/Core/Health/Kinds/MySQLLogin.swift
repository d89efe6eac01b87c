// The login to MySQL or MariaDB. The server counts aborted handshakes against the client's host and eventually blocks
// it (`max_connect_errors`), but does not count wrong passwords. So even a login that cannot succeed is completed.

import Protocols

/// The client side of MySQL authentication, from the server's greeting to its OK packet.
struct MySQLLogin {
  enum Progress {
    case going(DialogueProgress)
    case loggedIn
  }

  private enum State {
    case ungreeted
    /// The TLS handshake is in progress, and the login response is sent after it.
    case agreeing(response: MySQLPacket, MySQLChallenge)
    case proving(MySQLChallenge)
    case awaitingKey(MySQLChallenge)
    /// The client has sent its last packet for the current authentication method.
    case answered
  }

  /// The limit on authentication method switches in one login. MariaDB tries an account's methods one after the other.
  private static let mostSwitches: Int = 4
  /// A deliberately invalid authentication response. It has the length of an Ed25519 signature, because MariaDB treats
  /// any other length as a broken handshake.
  private static let wrongProof = [UInt8](repeating: 0, count: 64)

  private let probe: MySQLProbe
  private let credentials: Credentials
  private var state: State = .ungreeted
  private var switches: Int = 0
  /// The reason why the client gave up the login. It is reported instead of the server's error.
  private(set) var fault: ProbeOutcome?

  init(_ probe: MySQLProbe, _ credentials: Credentials) {
    self.probe = probe
    self.credentials = credentials
  }

  /// The password, or nil if TLS is configured and the server does not offer it, so that nothing of the password leaks.
  private var password: [UInt8]? {
    if case .tls? = fault { nil } else { credentials.password }
  }

  /// Returns the login response after the TLS handshake, or no bytes on a new connection, where the server speaks
  /// first.
  mutating func opening() -> [UInt8] {
    guard case .agreeing(let response, let challenge) = state else { return [] }
    state = .proving(challenge)
    return response.bytes
  }

  /// Handles a packet from the server. The caller handles error packets.
  mutating func take(_ packet: MySQLPacket) -> Progress {
    if case .ungreeted = state { return .going(greeted(by: packet)) }
    if packet.payload.first == 0 { return .loggedIn }
    if let challenge = MySQLChallenge(switching: packet.payload), switches < Self.mostSwitches {
      switches += 1
      return .going(.reply(packet.followed(by: answer(challenge)).bytes))
    }
    let answer: [UInt8]
    switch (state, packet.payload) {
    // The password was in the server's cache, and OK follows.
    case (.proving, [1, 3]): return .going(.incomplete)
    case (.proving(let challenge), [1, 4]) where challenge.method == MySQLChallenge.cachingSHA2:
      answer = fullAuthentication(challenge)
    case (.awaitingKey(let challenge), let payload) where payload.first == 1:
      state = .answered
      answer =
        challenge.sealed(password ?? [], forPEM: Array(payload.dropFirst()), credentials.cryptography)
        ?? giveUp("the password cannot be encrypted with the server's RSA key; use the Unix socket, or add `tls: true`")
    default: return .going(.failed(fault ?? .malformed("a packet out of turn")))
    }
    return .going(.reply(packet.followed(by: answer).bytes))
  }

  private mutating func greeted(by packet: MySQLPacket) -> DialogueProgress {
    guard let greeting = MySQLGreeting(packet.payload) else {
      return .complete(fault: .malformed("not MySQL"), said: ReceivedText.shown(packet.payload))
    }
    let usesTLS: Bool = probe.tls != nil && greeting.offersTLS
    if probe.tls != nil, !usesTLS { fault = .tls("the server does not speak TLS") }
    let response: [UInt8] = greeting.response(
      user: fault == nil ? probe.user : "",
      proof: answer(greeting.challenge),
      usesTLS: usesTLS
    )
    guard usesTLS else { return .reply(packet.followed(by: response).bytes) }
    let request: MySQLPacket = packet.followed(by: MySQLGreeting.tlsRequest)
    state = .agreeing(response: request.followed(by: response), greeting.challenge)
    return .startTLS(after: request.bytes)
  }

  private mutating func answer(_ challenge: MySQLChallenge) -> [UInt8] {
    state = .proving(challenge)
    return challenge.proof(of: password, credentials.cryptography)
      ?? giveUp(
        "the account's method is \(ReceivedText.shown(challenge.method)); use \(MySQLChallenge.native) or \(MySQLChallenge.cachingSHA2)"
      )
  }

  /// Answers MySQL's request for the password itself, which comes at the first login after the server has started.
  private mutating func fullAuthentication(_ challenge: MySQLChallenge) -> [UInt8] {
    state = .answered
    guard let password else { return [0] }
    if probe.tls != nil || probe.target.isLocal { return password + [0] }
    // Across a network, an attacker could substitute the RSA key with which the password is encrypted.
    guard probe.target.isOnThisHost else { return giveUp("the server demands the password itself; add `tls: true`") }
    state = .awaitingKey(challenge)
    return [2]
  }

  private mutating func giveUp(_ reason: String) -> [UInt8] {
    state = .answered
    fault = fault ?? .loginFailed(because: reason)
    return Self.wrongProof
  }
}
