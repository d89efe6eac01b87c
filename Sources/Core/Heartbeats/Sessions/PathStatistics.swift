// Loss and round-trip time on one path between two nodes.
//
// Heartbeats are numbered separately on each path, so a gap is a loss, and a repeated number is a replay. The last 128
// numbers are kept as a bitmap, like the anti-replay window of
// RFC 4303, section 3.4.3. Within it a reordered heartbeat is still accepted (the datagrams of one report are often
// reordered), and a change in the path's quality shows at once.

import Base
import Settings

/// The receiving side of one path, and what the peer reported of the other direction.
package struct PathStatistics: Hashable, Codable, Sendable {
  /// The highest sequence received in the peer's present incarnation; 0 for none.
  package private(set) var highestSequence: UInt64 = 0
  package private(set) var lastSent: UInt64 = 0
  /// Heartbeats received since the peer was admitted.
  package private(set) var received: UInt64 = 0
  /// When the last heartbeat arrived on this path.
  package private(set) var lastHeard: Instant?
  /// The last heartbeat's `sentAt`, on the peer's clock; 0 if that heartbeat was not handled as soon as it arrived.
  package private(set) var lastSentAt: Int64 = 0
  /// The smoothed round-trip time (RFC 6298, section 2, with its gain of 1/8); nil before the first echo.
  package private(set) var roundTrip: Duration?
  /// The longest recent round trip, capped at half a second. It decays by 1/8 per interval.
  package private(set) var worstRoundTrip: Duration = .zero
  /// The share of this node's heartbeats that the peer reports as lost, 0 to 1.
  package private(set) var lossOutward: Double = 0
  package var size = PathSize()

  /// A bitmap of the last 128 sequence numbers, with the newest in the lowest bit. A set bit means that the heartbeat
  /// arrived.
  private var history: UInt128 = 0
  private var historyCount = 0
  /// The bits of `history` that were skipped while this agent was stalled. Those heartbeats may have arrived and gone
  /// stale in the socket, so they count neither as lost nor as received.
  private var unread: UInt128 = 0

  /// Creates a path on which nothing has been received. Outgoing sequence numbers continue after `lastSent`.
  package init(lastSent: UInt64 = 0) { self.lastSent = lastSent }

  /// Takes the next number for a heartbeat to be sent.
  package mutating func nextSequence() -> UInt64 {
    lastSent += 1
    return lastSent
  }

  /// The number that the next heartbeat will have.
  package var upcomingSequence: UInt64 { lastSent + 1 }

  /// Whether this sequence number is certain not to have been received before. False for numbers older than the window.
  package func isFresh(_ sequence: UInt64) -> Bool {
    guard sequence <= highestSequence else { return true }
    let age = highestSequence - sequence
    return age < UInt64(historyCount) && history >> UInt128(age) & 1 == 0
  }

  /// Returns how many sequence numbers lie between the highest one received and this one, up to 65,535.
  package func missing(before sequence: UInt64) -> Int {
    sequence > highestSequence ? Int(UInt16(clamping: sequence - highestSequence - 1)) : 0
  }

  /// Records a fresh heartbeat. Only one that was handled promptly is used to measure round trips, by either side.
  package mutating func record(_ heartbeat: Heartbeat, at now: Instant, isPrompt: Bool = true) {
    received += 1
    size.take(heartbeat.response, at: now)
    guard heartbeat.sequence > highestSequence else {
      // A death notice may have a sequence number older than the window, and then does not affect the loss statistics.
      let age = highestSequence - heartbeat.sequence
      if age < UInt64(historyCount) { history |= 1 << UInt128(age) }
      return
    }
    let gap = highestSequence == 0 ? 1 : heartbeat.sequence - highestSequence
    history = gap >= 128 ? 1 : history << UInt128(gap) | 1
    historyCount = min(historyCount + Int(min(gap, 128)), 128)
    highestSequence = heartbeat.sequence
    let pause = lastHeard.map { now - $0 } ?? .zero
    let interval: Duration = .microseconds(Int64(max(heartbeat.interval, 1)))
    unread <<= gap
    if !isPrompt, pause > Timing(interval: interval).lease { unread |= ~(UInt128.max << gap) & ~1 }
    lastHeard = now
    lastSentAt = isPrompt ? heartbeat.sentAt : 0
    lossOutward = Double(heartbeat.loss) / 255
    if isPrompt, let measured = heartbeat.roundTrip(at: now) { sample(measured, after: pause / interval) }
  }

  /// Adds a round-trip sample. `intervals` is the number of heartbeat intervals since the previous heartbeat.
  private mutating func sample(_ measured: Duration, after intervals: Double) {
    roundTrip = roundTrip.map { $0 + (measured - $0) / 8 } ?? measured
    // The maximum decays per elapsed interval and not per sample, so that one slow answer does not delay detection and
    // takeovers for long, even from a witness that sends rarely.
    for _ in 0..<Int(min(max(intervals.rounded(), 1), 50)) { worstRoundTrip -= worstRoundTrip / 8 }
    worstRoundTrip = max(min(measured, Self.worstLimit), worstRoundTrip)
  }

  private static let worstLimit: Duration = .milliseconds(500)

  /// The longest recent round trip. Unlike `worstRoundTrip`, it exceeds half a second on a path that is always that
  /// slow.
  var longestRoundTrip: Duration {
    worstRoundTrip < Self.worstLimit ? worstRoundTrip : max(worstRoundTrip, roundTrip ?? .zero)
  }

  /// Forgets the peer's former incarnation; this node's sequence continues, and the path is the same.
  package mutating func peerRestarted() {
    let size = size
    self = PathStatistics(lastSent: lastSent)
    self.size = size
  }

  /// Returns how many of the peer's last `count` heartbeats did not arrive.
  private func lost(ofLast count: Int) -> Double {
    Double((~(history | unread | UInt128.max << count)).nonzeroBitCount)
  }

  /// The number of the peer's last heartbeats that are known to be lost or received.
  private var observed: Double { lost(ofLast: historyCount) + Double(history.nonzeroBitCount) }

  /// The share of the peer's last heartbeats that did not arrive, 0 to 1.
  package var lossInward: Double { lost(ofLast: historyCount) / max(observed, 1) }

  /// The share of the peer's last 16 heartbeats that did not arrive, which shows a burst of loss at once.
  private var recentLoss: Double { historyCount < Self.recent ? 0 : lost(ofLast: Self.recent) / Double(Self.recent) }

  /// The number of heartbeats that `recentLoss` covers, chosen so that a single loss does not delay failure detection.
  private static let recent = 16

  /// A conservative estimate of the probability that a challenge or its answer is lost on this path. Two losses and two
  /// arrivals are added to the observations (Agresti and Coull 1998), so that a short history does not look perfect. If
  /// the loss among the last few heartbeats is higher, it counts instead, so the estimate rises fast and falls slowly.
  package var challengeFailure: Double {
    let inward: Double = max((lost(ofLast: historyCount) + 2) / (observed + 4), recentLoss)
    // Loss is mostly symmetric, and the peer's report is a heartbeat behind.
    let outward: Double = max(lossOutward, 2 / (observed + 4), recentLoss)
    return 1 - (1 - inward) * (1 - outward)
  }
}
