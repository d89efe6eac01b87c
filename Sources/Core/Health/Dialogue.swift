// A protocol exchange on a stream, without I/O: bytes out, bytes in, and what they amount to.
//
// A dialogue bounds what it keeps by itself; how many bytes come in for one question, and for how long, is bounded by
// the caller.

/// One side of a conversation with a service. Its life is that of one connection.
package protocol Dialogue {
  /// The bytes of the next question; empty where the service speaks first.
  mutating func question() -> [UInt8]
  /// Takes what came from the service since the question.
  mutating func hear(_ bytes: some Collection<UInt8>) -> DialogueProgress
  /// The service has nothing more to say: it closed its side in the middle of an answer.
  mutating func hearEnd() -> DialogueProgress
  /// What is known to be wrong with the answer so far; it stands when the rest never comes.
  var faultSoFar: ProbeOutcome? { get }
  /// Whether a further question can be asked on the same connection after a complete answer.
  var canGoOn: Bool { get }
  /// The bytes to send before closing, after a complete answer.
  var closingBytes: [UInt8] { get }
  /// What a database has said of its role in the answer just completed.
  var evidence: RoleEvidence? { get }
  /// What the service would not say, though that is no failure.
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
  /// The answer goes on once the service has been sent this.
  case reply([UInt8])
  /// These bytes are the last in the clear. Once TLS is agreed, the dialogue is asked for its question again.
  case startTLS(after: [UInt8])
  /// What is wrong with it, nil when nothing is, and what the service said, for people.
  case complete(fault: ProbeOutcome?, said: String)
}
