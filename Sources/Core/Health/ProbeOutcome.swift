// The outcome of one probe attempt. Each kind of failure has its own case, because "connection refused" and "timeout"
// call for different troubleshooting.

package enum ProbeOutcome: Codable, Hashable, Sendable {
  /// The service answered as expected, after this long.
  case passed(Duration)
  /// Nothing listens: the connection was refused.
  case refused
  /// The persistent connection ended and a new one was refused. `saidGoodbye` distinguishes an orderly shutdown from a
  /// crash, so this case is used only for protocols that announce a close, such as TLS and HTTP/2.
  case gone(saidGoodbye: Bool)
  /// No complete response arrived within the timeout. The value is the stage that the attempt had reached.
  case timeout(Stage)
  /// The connection was reset (RST) by the service.
  case reset
  /// The service closed the connection before a complete answer, or while it stood idle.
  case closed
  /// There is no route to the target, or the local stack refused the attempt; carries the cause.
  case unreachable(String)
  /// The answer had this unexpected HTTP status.
  case wrongStatus(Int)
  /// The answer's body did not contain the expected text.
  case wrongBody
  /// The answer was not valid in its protocol, or longer than a probe reads.
  case malformed(String)
  /// The TLS handshake failed, or the certificate is not trusted; carries the cause.
  case tls(String)
  /// The response was well-formed but not the expected one; carries the difference.
  case unexpected(String)
  /// The database clearly does not have the required role; carries a description of its actual state.
  case wrongRole(String)
  /// The command exited with a nonzero status. `said` is one line of its output, or empty.
  case exited(Int32, said: String = "")
  /// The command was ended by this signal.
  case killed(Int32)
  /// A watched condition does not hold; carries the whole message, such as "eth0 has no carrier".
  case unmet(String)
  /// A file system works, but has less free space than it should; carries the whole message.
  case lacksSpace(String)
  /// The attempt could not be made, because this host ran out of a resource such as file descriptors. This counts as
  /// neither success nor failure of the service.
  case notAsked(String)
  /// A peer's probe of this node's service failed. The peer's heartbeat carries only the kind of failure.
  case reported(by: String, ProbeVerdict)

  /// The stage that an attempt had reached when it timed out.
  package enum Stage: String, Codable, Hashable, Sendable, CaseIterable {
    /// No answer to the connection's first packet: a full listen backlog, or a filter that drops it.
    case connecting = "while connecting"
    /// The TCP connection is established, but the TLS handshake has not finished.
    case handshake = "in the TLS handshake"
    /// The request was sent and no response arrived, which suggests that the server hangs.
    case answer = "waiting for the answer"
    /// The answer began, and did not end.
    case middle = "in the middle of the answer"
    /// The probe's command is still running.
    case command = "of the command"
  }

  package var isSuccess: Bool {
    if case .passed = self { true } else { false }
  }

  /// Whether the outcome says anything about the service. False if the attempt could not be made.
  package var isEvidence: Bool {
    if case .notAsked = self { false } else { true }
  }
}

extension ProbeOutcome: CustomStringConvertible {
  /// The one wording used in status, journal and log.
  package var description: String {
    switch self {
    case .passed: "passed"
    case .refused: "connection refused"
    case .gone(let saidGoodbye):
      saidGoodbye
        ? "connection refused after the server closed the connection"
        : "connection refused after the connection was lost"
    case .timeout(let stage): "timeout \(stage.rawValue)"
    case .reset: "connection reset"
    case .closed: "connection closed"
    case .unreachable(let cause): "unreachable: \(cause)"
    case .wrongStatus(let status): "unexpected status \(status)"
    case .wrongBody: "unexpected body"
    case .malformed(let cause): "malformed answer: \(cause)"
    case .tls(let cause): "TLS failed: \(cause)"
    case .unexpected(let cause): "unexpected answer: \(cause)"
    case .wrongRole(let found): "wrong role: \(found)"
    case .exited(let status, let said): "exited with status \(status)\(said.isEmpty ? "" : ": \(said)")"
    case .killed(let signal): "killed by signal \(signal)"
    case .unmet(let cause), .lacksSpace(let cause): cause
    case .notAsked(let cause): "could not run: \(cause)"
    case .reported(let node, let verdict): "\(verdict), as seen from \(node)"
    }
  }
}

/// The outcome's kind without its details: what a heartbeat carries (four bits).
package enum ProbeVerdict: UInt8, Codable, Hashable, Sendable, CaseIterable {
  case unknown = 0
  case passed = 1
  case refused = 2
  case timeout = 3
  case reset = 4
  case closed = 5
  case unreachable = 6
  case wrongStatus = 7
  case wrongBody = 8
  case malformed = 9
  case tls = 10
  case unexpected = 11
  case exited = 12
  case unmet = 13
  case wrongRole = 14

  package init(_ outcome: ProbeOutcome) {
    self =
      switch outcome {
      case .passed: .passed
      case .refused, .gone: .refused
      case .timeout: .timeout
      case .reset: .reset
      case .closed: .closed
      case .unreachable: .unreachable
      case .wrongStatus: .wrongStatus
      case .wrongBody: .wrongBody
      case .malformed: .malformed
      case .tls: .tls
      case .unexpected: .unexpected
      case .wrongRole: .wrongRole
      case .exited, .killed: .exited
      case .unmet, .lacksSpace: .unmet
      case .notAsked: .unknown
      case .reported(_, let verdict): verdict
      }
  }
}

extension ProbeVerdict: CustomStringConvertible {
  package var description: String {
    switch self {
    case .unknown: "unknown"
    case .passed: "passed"
    case .refused: "connection refused"
    case .timeout: "timeout"
    case .reset: "connection reset"
    case .closed: "connection closed"
    case .unreachable: "unreachable"
    case .wrongStatus: "unexpected status"
    case .wrongBody: "unexpected body"
    case .malformed: "malformed answer"
    case .tls: "TLS failed"
    case .unexpected: "unexpected answer"
    case .exited: "command failed"
    case .unmet: "condition not met"
    case .wrongRole: "wrong role"
    }
  }
}
