// Decides whether a broken connection means that the service has failed, or calls for another try.
//
// An idle connection may close for harmless reasons, such as a keep-alive timeout or a worker replaced on reload. So
// the break only triggers an immediate new connection. If that is refused, the failure is decisive and bypasses `fall`.
// If it is accepted but reset or closed before a response, the listener may belong to a dying process (a server's main
// process outlives its workers by a few hundred microseconds). A few retries follow, a millisecond apart, until one is
// refused or answered or the retries run out.
//
// If TCP keepalive timed the connection out and a new connection also times out, these two independent failures are
// decisive as well.

import Health
import NIOCore

/// The retry state of one probe attempt, which may need several connections to get a response.
struct StandingAttempt {
  /// What to do after a connection ended without an answer.
  enum Next: Equatable {
    /// Connect and ask again after this long.
    case reconnect(after: TimeAmount)
    case finish(ProbeResult)
  }

  /// After the persistent connection broke, the number of retries if new connections are accepted and then dropped.
  static let maximumRetries = 3
  /// The pause before each reconnection within one attempt.
  static let retrySpacing = TimeAmount.milliseconds(1)

  let started: NIODeadline
  /// Whether this is an unscheduled attempt that checks the service after its connection broke. A success is not
  /// reported, so that `rise` and `fall` count intervals however often a server closes its connections.
  var isExtra: Bool
  /// Whether the idle persistent connection was timed out by TCP keepalive before this attempt.
  var followsSilence = false
  /// Whether the service has closed one of this attempt's connections without reading from it.
  var wasClosedUnread: Bool = false
  private var usesStandingConnection: Bool
  private var standingConnectionBroke: Bool
  /// Whether the previous attempt's connection was open when this one began, and may yet turn out to be broken.
  private var mayStillBreak = false
  /// Whether the service announced closing the persistent connection. Nil if the protocol has no such message.
  private var saidGoodbye: Bool?
  private var retries = 0
  /// The outcome of this attempt's latest connection that ended without a response, or nil.
  private var latestFailure: ProbeOutcome?

  private init(started: NIODeadline, isExtra: Bool, usesStandingConnection: Bool, standingConnectionBroke: Bool) {
    self.started = started
    self.isExtra = isExtra
    self.usesStandingConnection = usesStandingConnection
    self.standingConnectionBroke = standingConnectionBroke
  }

  /// Returns an attempt on a new connection, for a probe that had no open connection.
  static func first(at now: NIODeadline) -> StandingAttempt {
    StandingAttempt(started: now, isExtra: false, usesStandingConnection: false, standingConnectionBroke: false)
  }

  /// Returns an attempt on a new connection while the previous attempt's connection is still open.
  static func besideStandingConnection(at now: NIODeadline) -> StandingAttempt {
    var attempt = first(at: now)
    attempt.mayStillBreak = true
    return attempt
  }

  static func onStandingConnection(at now: NIODeadline) -> StandingAttempt {
    StandingAttempt(started: now, isExtra: false, usesStandingConnection: true, standingConnectionBroke: false)
  }

  /// Returns an attempt on a new connection after the persistent connection broke while idle.
  static func afterBreak(at now: NIODeadline, isExtra: Bool, saidGoodbye: Bool? = nil) -> StandingAttempt {
    var attempt = StandingAttempt(
      started: now,
      isExtra: isExtra,
      usesStandingConnection: false,
      standingConnectionBroke: true
    )
    attempt.saidGoodbye = saidGoodbye
    return attempt
  }

  /// Records that the previous attempt's connection, which was still open when this attempt began, has broken.
  mutating func standingConnectionEnded(saidGoodbye: Bool?) {
    standingConnectionBroke = true
    self.saidGoodbye = saidGoodbye
  }

  /// Records that the current connection failed before a complete response, and returns whether to retry or finish.
  ///
  /// - Parameter saidGoodbye: Whether the server announced the close. Nil if the protocol has no such message.
  mutating func connectionFailed(_ outcome: ProbeOutcome, saidGoodbye: Bool? = nil) -> Next {
    latestFailure = outcome
    if usesStandingConnection {
      self.saidGoodbye = saidGoodbye
      usesStandingConnection = false
      standingConnectionBroke = true
      return .reconnect(after: .zero)
    }
    if mayStillBreak, !standingConnectionBroke {
      // The kernel reports the old and the new connection in any order, so the old one may show as broken in a moment.
      mayStillBreak = false
      return .reconnect(after: Self.retrySpacing)
    }
    guard standingConnectionBroke else { return .finish(ProbeResult(outcome: outcome)) }
    switch outcome {
    case .reset, .closed:
      guard retries < Self.maximumRetries else { return .finish(ProbeResult(outcome: outcome, isDecisive: true)) }
      retries += 1
      return .reconnect(after: Self.retrySpacing)
    case .refused, .gone:
      let outcome = self.saidGoodbye.map { .gone(saidGoodbye: $0) } ?? outcome
      return .finish(ProbeResult(outcome: outcome, isDecisive: true))
    case .timeout:
      return .finish(timedOut(outcome))
    case .passed, .unreachable, .wrongStatus, .wrongBody, .malformed, .tls, .unexpected, .wrongRole, .exited,
      .killed, .unmet, .lacksSpace, .notAsked, .reported:
      return .finish(ProbeResult(outcome: outcome))
    }
  }

  /// Returns the result of an attempt that timed out.
  ///
  /// - Parameter fault: The failure of the current connection, or nil during the pause before a reconnection.
  func timedOut(_ fault: ProbeOutcome?) -> ProbeResult {
    let outcome = fault ?? latestFailure ?? .timeout(.connecting)
    return ProbeResult(outcome: outcome, isDecisive: followsSilence && outcome == .timeout(.connecting))
  }
}
