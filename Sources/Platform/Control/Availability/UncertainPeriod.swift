// Time in which a group had a master, but its clients may not have been served.

import Base

package struct UncertainPeriod: Codable, Hashable, Sendable {
  package var from: Timestamp
  /// Nil while the period lasts.
  @Nullable package var until: Timestamp?
  package var seconds: Double
  package var cause: String

  /// Returns the parts of some periods that count as uptime.
  static func all(
    _ periods: [Availability.Outage],
    in availability: Availability,
    from start: Instant,
    until end: Instant
  ) -> [UncertainPeriod] {
    let outages: [Range<Instant>] = availability.outages.map { $0.from..<max($0.from, $0.until) }
    let holes: [Range<Instant>] = (outages + availability.gaps).sorted { $0.lowerBound < $1.lowerBound }
    var parts: [UncertainPeriod] = []
    var rest: ArraySlice<Range<Instant>> = holes[...]
    for period in NotedOutages.union(periods) {
      let first: Instant = max(period.from, start)
      let last: Instant = min(period.until, end)
      rest = rest.drop { $0.upperBound <= first }
      let within: [Range<Instant>] = rest.prefix { $0.lowerBound < last }.filter { $0.upperBound > first }
      let starts: [Instant] = [first] + within.map(\.upperBound)
      let ends: [Instant] = within.map(\.lowerBound) + [last]
      for (from, until) in zip(starts, ends) where from + NotedOutages.jitter < until {
        let length: Duration = until - from
        parts.append(
          UncertainPeriod(
            from: Timestamp(from),
            until: until < end ? Timestamp(until) : nil,
            seconds: length.inSeconds,
            cause: period.cause.text
          )
        )
      }
    }
    return parts
  }
}

extension AvailabilityReport {
  /// The availability if no uncertain time was served, in percent; nil if all of the uptime is certain.
  private var worstCase: Double? {
    guard let seconds = uncertainSeconds, seconds > 0, servedSeconds > 0 else { return nil }
    return max(servedSeconds - seconds, 0) / (servedSeconds + unservedSeconds) * 100
  }

  /// The percentage for people. It claims only the time that is certain, so "100 %" means that clients were served.
  package var shareText: String? { worstCase.map { "at least \(percentText($0))" } ?? availability.map(percentText) }

  /// The qualification that follows the percentage; empty if all of the uptime is certain.
  package var reservation: String {
    guard worstCase != nil, let seconds = uncertainSeconds else { return "" }
    return ", and it may have been down for \(Duration.seconds(seconds).readable) of that time"
  }
}
