// Compares a peer's clock with ours. A delay can only make a heartbeat look older than it is. So a heartbeat that looks
// too old was held back, and a heartbeat that looks younger than any can be shows that our own clock has stood still,
// as that of a virtual machine does while it is paused or moved.

import Base
import Settings

/// How far our clock is ahead of a peer's. When a heartbeat arrives it seems to be ahead by the time on the way
/// besides.
struct ClockLead: Hashable, Codable, Sendable {
  /// The lead is not greater than this: the least that a heartbeat has shown. How much more another one shows is that
  /// one's age. It may grow by what two clocks' rates may differ, 1 %.
  let least: Duration
  /// Nor is it less than this, as the last round trip has shown; nil before one was measured.
  private(set) var certain: Duration?
  private let notedAt: Instant
  /// Both clocks for as long as neither has stood still.
  private(set) var rates: ClockRates?

  /// - Parameter isAnswer: Whether the heartbeat's echo is of this incarnation of ours.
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

  /// Whether a heartbeat is certain not to be older than this.
  func isRecent(_ heartbeat: Heartbeat, within oldest: Duration, at now: Instant) -> Bool {
    // After a long silence the clocks say too little of a heartbeat's age: the peer has to answer for itself.
    (now - notedAt) / 100 <= oldest / 4 && !isOlder(heartbeat, than: oldest, at: now)
  }

  /// Whether a heartbeat is certain to be older than this, or written by a clock that has fallen behind by as much.
  func isOlder(_ heartbeat: Heartbeat, than oldest: Duration, at now: Instant) -> Bool {
    now - Instant(nanoseconds: heartbeat.sentAt) - least > oldest + (now - notedAt) / 100
  }

  /// How long our clock has stood still since the last heartbeat, at least, as the next one shows; zero or less when
  /// that is not certain.
  func standstill(shownBy heartbeat: Heartbeat, at now: Instant) -> Duration {
    guard let certain else { return .zero }
    return certain - (now - notedAt) / 100 - (now - Instant(nanoseconds: heartbeat.sentAt))
  }

  /// Called when our clock has stood still, which invalidates earlier measurements.
  mutating func forgetCertainty() { (certain, rates) = (nil, nil) }
}

/// How differently two clocks run, by how far ours was ahead at two moments. It is for people: leases reckon with the
/// worst.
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

  /// By which share the peer's clock runs faster than ours; nil while they were compared for too short a time to tell.
  var drift: Double? {
    let span = last.at - first.at
    return span < .seconds(30) ? nil : (first.lead - last.lead) / span
  }
}

extension Heartbeat {
  /// The time that a heartbeat of ours and this answer to it were on their way, by our clock; nil when there is no
  /// answer, or one that makes no sense, such as from before our clock stood still.
  func roundTrip(at now: Instant) -> Duration? {
    guard echo != 0 else { return nil }
    let age = Duration.microseconds(Int64(echoAge))
    let measured = now - Instant(nanoseconds: echo) - age
    // Where the peer's clock is the faster one, its part may come out longer than the whole.
    guard measured >= .zero - age.scaled(by: Timing.drift), measured < .seconds(60) else { return nil }
    return max(measured, .zero)
  }
}
