// Compares a peer's clock with the local one. Network delay can only make a heartbeat look older. So a heartbeat that
// looks too old was delayed, and one that looks impossibly young shows that the local clock has stood still, as in a
// virtual machine that is paused or migrated.

import Base
import Settings

/// Bounds on how far the local clock is ahead of a peer's. The offset that a heartbeat shows includes its transit time.
struct ClockLead: Hashable, Codable, Sendable {
  /// The upper bound of the clock offset, which is the smallest offset that a heartbeat has shown. Any excess in
  /// another heartbeat is that heartbeat's age. The bound may grow by 1 % of the elapsed time, to allow for clock
  /// drift.
  let least: Duration
  /// The lower bound of the clock offset, derived from the last round trip; nil before one was measured.
  private(set) var certain: Duration?
  private let notedAt: Instant
  /// The comparison of both clocks' rates since the last pause.
  private(set) var rates: ClockRates?

  /// - Parameter isAnswer: Whether the heartbeat echoes a timestamp from this agent's current run.
  init(after former: ClockLead?, _ heartbeat: Heartbeat, isAnswer: Bool, at now: Instant) {
    let lead = now - Instant(nanoseconds: heartbeat.sentAt)
    let drift = former.map { (now - $0.notedAt) / 100 } ?? .zero
    least = min(lead, former.map { $0.least + drift } ?? lead)
    let roundTrip = isAnswer ? heartbeat.roundTrip(at: now) : nil
    let error = Duration.microseconds(Int64(heartbeat.echoAge)) / 100
    certain = roundTrip.map { lead - $0 - error } ?? former?.certain.map { $0 - drift }
    notedAt = now
    rates = former?.rates
    if let roundTrip { rates = ClockRates(after: rates, lead: lead - roundTrip / 2, at: now) }
  }

  /// Whether a heartbeat is certain to be no older than `oldest`.
  func isRecent(_ heartbeat: Heartbeat, within oldest: Duration, at now: Instant) -> Bool {
    // After a long silence, clock drift makes the age too uncertain, so the peer has to answer a challenge instead.
    (now - notedAt) / 100 <= oldest / 4 && !isOlder(heartbeat, than: oldest, at: now)
  }

  /// Whether a heartbeat is certain to be older than `oldest`, or the peer's clock has fallen behind by that much.
  func isOlder(_ heartbeat: Heartbeat, than oldest: Duration, at now: Instant) -> Bool {
    now - Instant(nanoseconds: heartbeat.sentAt) - least > oldest + (now - notedAt) / 100
  }

  /// Returns a lower bound on how long the local clock stood still between the previous heartbeat and this one; zero or
  /// less if no pause is certain.
  func standstill(shownBy heartbeat: Heartbeat, at now: Instant) -> Duration {
    guard let certain else { return .zero }
    return certain - (now - notedAt) / 100 - (now - Instant(nanoseconds: heartbeat.sentAt))
  }

  /// Discards the measurements that a pause of the local clock has invalidated.
  mutating func forgetCertainty() { (certain, rates) = (nil, nil) }
}

/// Measures the drift between the local clock and a peer's from two readings of their offset. The result is only
/// displayed; leases assume the worst drift.
struct ClockRates: Hashable, Codable, Sendable {
  private struct Reading: Hashable, Codable {
    let lead: Duration
    let at: Instant
  }

  private let first: Reading
  private let last: Reading

  /// - Parameter lead: How far our clock is ahead, give or take half a round trip.
  init(after former: ClockRates?, lead: Duration, at now: Instant) {
    last = Reading(lead: lead, at: now)
    first = former?.first ?? last
  }

  /// The fraction by which the peer's clock runs faster than the local one; nil before 30 s of measurements.
  var drift: Double? {
    let span = last.at - first.at
    return span < .seconds(30) ? nil : (first.lead - last.lead) / span
  }
}

extension Heartbeat {
  /// Returns the round-trip time computed from this heartbeat's echo. Nil if there is no echo or the result is
  /// implausible, as after a pause of the local clock.
  func roundTrip(at now: Instant) -> Duration? {
    guard echo != 0 else { return nil }
    let age = Duration.microseconds(Int64(echoAge))
    let measured = now - Instant(nanoseconds: echo) - age
    // If the peer's clock runs faster, its reported holding time can exceed the elapsed time, so a slightly negative
    // result is valid.
    guard measured >= .zero - age.scaled(by: Timing.drift), measured < .seconds(60) else { return nil }
    return max(measured, .zero)
  }
}
