// The client side of a probe's protocol, as a state machine without I/O.
//
// A dialogue limits its own buffers. The caller limits the size and the duration of each response.

/// A probe's side of a request-response protocol. Each connection has its own instance.
package protocol Dialogue {
  /// Returns the bytes of the next request, or none if the server speaks first.
  mutating func question() -> [UInt8]
  /// Parses the next bytes of the service's response.
  mutating func hear(_ bytes: some Collection<UInt8>) -> DialogueProgress
  /// Handles end of file from the service in the middle of a response.
  mutating func hearEnd() -> DialogueProgress
  /// A failure already found in the partial response. It is reported if the rest of the response never arrives.
  var faultSoFar: ProbeOutcome? { get }
  /// Whether the connection can be reused for another request after a complete response.
  var canGoOn: Bool { get }
  /// The bytes to send before closing, after a complete answer.
  var closingBytes: [UInt8] { get }
  /// The replication role that a database reported in the latest complete response.
  var evidence: RoleEvidence? { get }
  /// A warning that does not fail the probe, such as that the server refused an optional query.
  var warning: String? { get }
}

extension Dialogue {
  package var canGoOn: Bool { true }
  package var evidence: RoleEvidence? { nil }
  package var warning: String? { nil }

  package mutating func hearEnd() -> DialogueProgress {
    faultSoFar.map { .complete(fault: $0, said: "") } ?? .incomplete
  }
}

package enum DialogueProgress: Hashable, Sendable {
  case incomplete
  /// The caller must send these bytes to the service and then continue reading.
  case reply([UInt8])
  /// The caller must send these bytes in cleartext and start TLS. After the handshake it calls `question()` again.
  case startTLS(after: [UInt8])
  /// The response is complete. `fault` is nil on success, and `said` summarises the response for display.
  case complete(fault: ProbeOutcome?, said: String)
}
