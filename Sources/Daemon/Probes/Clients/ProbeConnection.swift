// The protocol-independent interface between a probe's connection and `StandingProbeClient`.

import Health
import NIOCore

/// A probe's connection, which may be reused for many requests and is monitored while idle. Confined to one event loop.
package protocol ProbeConnection: AnyObject {
  /// A failure already found in the partly read response, or nil.
  var faultSoFar: ProbeOutcome? { get }
  /// The stage that the current attempt has reached, for the report of a timeout.
  var stage: ProbeOutcome.Stage { get }
  /// The number of responses received on this connection.
  var answers: Int { get }
  /// Whether the latest response was as expected.
  var lastAnswerWasGood: Bool { get }
  /// Whether this connection can be asked again. If not, it stays open only until the next attempt has ended.
  var takesFurtherQuestions: Bool { get }
  /// Whether the server announced the close, as with GOAWAY or close_notify. Nil if the protocol has no such message.
  var saidGoodbye: Bool? { get }
  /// A warning that does not fail the probe, such as a certificate that expires soon.
  var warning: String? { get }
  /// The replication role that a database reported in the latest response.
  var evidence: RoleEvidence? { get }
  /// Identifies the listening process; see `ProbeResult.listener`.
  var listener: UInt64? { get }
  /// Called after each step of an attempt, with a description such as "connected".
  var onStep: ((String) -> Void)? { get set }

  /// Connects and sends the first request.
  func open(on loop: any EventLoop, timeout: TimeAmount)
  /// Sends a request on the connection, which must be new or idle.
  func ask()
  /// Returns what shows that the service may not have taken this connection, or nil if it has.
  func sign(hasEnded: Bool) -> Fullness.Sign?
  /// Closes the connection. The owner receives no further callbacks.
  func close()
}

extension ProbeConnection {
  package var takesFurtherQuestions: Bool { true }
  package var saidGoodbye: Bool? { nil }
  package var evidence: RoleEvidence? { nil }
  package var listener: UInt64? { nil }
}

/// Receives a connection's results, on the connection's event loop.
package protocol ProbeConnectionOwner: AnyObject {
  /// Called when a response has arrived; `fault` is nil if it was as expected. If `isStanding` is false, the connection
  /// has been closed and makes no further callbacks.
  func connection(_ connection: any ProbeConnection, answeredWith fault: ProbeOutcome?, isStanding: Bool)
  /// Called when connecting failed, or the connection ended while idle or during a request. No callbacks follow.
  func connection(_ connection: any ProbeConnection, failedWith outcome: ProbeOutcome)
}
