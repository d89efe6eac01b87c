// How large the datagrams are that a path carries. Some carry small ones alone, as when a tunnel makes packets too
// large for a link on the way, and a firewall drops what the router says of that. So what does not fit into one small
// datagram is cut into several of them, until a large one was answered. The questions are heartbeats like all others,
// and those are repeated, so nothing waits for an answer (after RFC 8899, sections 4.1 and 5.1).

import Base
import Settings

/// Which datagrams a path carries.
package struct PathSize: Hashable, Codable, Sendable {
  /// Whether large ones arrive; nil while that is not known.
  package private(set) var carriesLarge: Bool?
  /// Whether anything had to be cut to fit into small ones.
  private var isWanted = false
  /// The nonce of the last question; 0 once it was answered.
  private var question: UInt64 = 0
  /// How many questions in a row were not answered.
  private var unanswered = 0
  private var nextQuestion = Instant(nanoseconds: .min)

  /// How often the answer is looked at again.
  private static let review: Duration = .seconds(10)

  /// The most bytes of a datagram that may be lost for good if it is larger.
  package var limit: Int { carriesLarge == true ? Heartbeat.longest : Heartbeat.safeSize }

  /// Notes that something was cut into several datagrams.
  package mutating func noteCut() { isWanted = true }

  /// Whether a question is due that only a large datagram can ask.
  package func isDue(at now: Instant) -> Bool { isWanted && now >= nextQuestion }

  /// Notes a question that is about to be sent.
  ///
  /// - Parameter failure: The chance that a small question or its answer gets lost. So many large ones are lost by
  ///   chance, too.
  package mutating func ask(_ nonce: UInt64, failure: Double, at now: Instant) {
    if question != 0 { unanswered += 1 }
    if unanswered >= Timing.challengesNeeded(failure: failure) { carriesLarge = false }
    question = nonce
    nextQuestion = carriesLarge == false ? now + Self.review : now
  }

  /// Takes the response that a heartbeat carries.
  mutating func take(_ response: UInt64, at now: Instant) {
    guard response != 0, response == question else { return }
    (carriesLarge, question, unanswered) = (true, 0, 0)
    nextQuestion = now + Self.review
  }
}
