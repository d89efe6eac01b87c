// Finds out whether a path carries large datagrams. Some paths do not, as when a tunnel makes packets exceed a link's
// MTU and a firewall drops the ICMP errors. So reports are split into small datagrams until a large one has been
// answered. The size probes are ordinary heartbeats, whose contents are repeated anyway, so nothing waits for an answer
// (after RFC 8899, sections 4.1 and 5.1).

import Base
import Settings

/// The state of path MTU probing on one heartbeat path.
package struct PathSize: Hashable, Codable, Sendable {
  /// Whether large datagrams arrive over the path; nil while that is unknown.
  package private(set) var carriesLarge: Bool?
  /// Whether a report has had to be split into several datagrams, which makes size probes worthwhile.
  private var isWanted = false
  /// The nonce of the last size probe; 0 once it has been answered.
  private var question: UInt64 = 0
  /// How many size probes in a row went unanswered.
  private var unanswered = 0
  private var nextQuestion = Instant(nanoseconds: .min)

  /// How long to wait before probing a path again once its datagram size is known.
  private static let review: Duration = .seconds(10)

  /// The largest datagram to send on this path, in bytes. A larger one might never arrive.
  package var limit: Int { carriesLarge == true ? Heartbeat.longest : Heartbeat.safeSize }

  /// Records that a report was split into several datagrams, which enables size probes.
  package mutating func noteCut() { isWanted = true }

  /// Whether it is time to probe the path with a large datagram.
  package func isDue(at now: Instant) -> Bool { isWanted && now >= nextQuestion }

  /// Records a size probe that is about to be sent.
  ///
  /// - Parameter failure: The probability that a small challenge or its answer is lost. It determines how many large
  ///   probes must be lost before their size is blamed.
  package mutating func ask(_ nonce: UInt64, failure: Double, at now: Instant) {
    if question != 0 { unanswered += 1 }
    if unanswered >= Timing.challengesNeeded(failure: failure) { carriesLarge = false }
    question = nonce
    nextQuestion = carriesLarge == false ? now + Self.review : now
  }

  /// Marks the path as carrying large datagrams if `response` answers the pending size probe.
  mutating func take(_ response: UInt64, at now: Instant) {
    guard response != 0, response == question else { return }
    (carriesLarge, question, unanswered) = (true, 0, 0)
    nextQuestion = now + Self.review
  }
}
