// Admission: a new incarnation of a peer proves that it is live by answering a fresh nonce.
//
// An attacker can replay heartbeats of earlier incarnations at line rate. All replays together cause only one challenge
// every few milliseconds, which is enough because the peer's host has only one agent to answer it. That agent's answer
// also proves that earlier candidates under the peer's name were replays.

import Base

/// The nonce for a peer, and the incarnations that await admission.
struct Admission: Hashable, Codable, Sendable {
  /// When an authentic heartbeat of an unadmitted incarnation was heard first and last.
  private(set) var firstAttempt: Instant?
  private(set) var lastAttempt: Instant?
  /// The boot id in the latest unadmitted heartbeat. `earlierCandidate` is its value when the nonce was generated.
  private var candidate: UInt64?
  private(set) var earlierCandidate: UInt64?
  private var nonce: UInt64 = 0
  private var drawnAt: Instant?
  /// When an unadmitted incarnation was challenged last.
  private var askedAt: Instant?

  /// How long a nonce can be answered: it is sent for one second, and the answer may travel for another.
  static let answerLifetime: Duration = .seconds(2)

  mutating func noteAttempt(of bootID: UInt64, at now: Instant) {
    firstAttempt = firstAttempt ?? now
    lastAttempt = now
    candidate = bootID
  }

  /// Returns the nonce to send. A nonce is reused for one second, so that answers over a slow network still match.
  mutating func challenge(at now: Instant, using generator: inout some RandomNumberGenerator) -> UInt64 {
    if let drawnAt, now - drawnAt < .seconds(1) { return nonce }
    nonce = generator.nonce()
    drawnAt = now
    earlierCandidate = candidate
    return nonce
  }

  /// Whether an unadmitted incarnation was challenged just now, so that the next one has to wait.
  func hasJustAsked(at now: Instant, every spacing: Duration) -> Bool { askedAt.map { now - $0 < spacing } ?? false }

  mutating func noteAsking(at now: Instant) { askedAt = now }

  func isAnswered(by heartbeat: Heartbeat, at now: Instant) -> Bool {
    guard let drawnAt, now - drawnAt < Self.answerLifetime else { return false }
    return heartbeat.response == nonce
  }

  /// Invalidates the nonce after it has been answered.
  mutating func close() { drawnAt = nil }
}
