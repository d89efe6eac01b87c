// How an incarnation of a peer proves that it lives: by answering a nonce that has just been drawn for it.
//
// An attacker can replay heartbeats of earlier incarnations as often as there is room on the wire. That costs one
// challenge in each span of a few milliseconds, for all of them together: the host that it goes to has one agent, which
// answers for itself. Its answer also proves that earlier candidates in its name were replays.

import Base

/// The nonce for a peer, and the incarnations that await admission.
struct Admission: Hashable, Codable, Sendable {
  /// When an authentic heartbeat of an unadmitted incarnation was heard first and last.
  private(set) var firstAttempt: Instant?
  private(set) var lastAttempt: Instant?
  /// Whose that was, and whose the last one was before the nonce was drawn.
  private var candidate: UInt64?
  private(set) var earlierCandidate: UInt64?
  private var nonce: UInt64 = 0
  private var drawnAt: Instant?
  /// When an unadmitted incarnation was challenged last.
  private var askedAt: Instant?

  /// How long an answer to a nonce counts: it is asked for a second, and may be on its way for another.
  static let answerLifetime: Duration = .seconds(2)

  mutating func noteAttempt(of bootID: UInt64, at now: Instant) {
    firstAttempt = firstAttempt ?? now
    lastAttempt = now
    candidate = bootID
  }

  /// One nonce stands for a second, so that answers that cross a slow network still find it.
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

  /// The nonce has been answered, and counts no longer.
  mutating func close() { drawnAt = nil }
}
