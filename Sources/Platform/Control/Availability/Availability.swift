// For how much of a time a group was answered for, and every outage in it. Several nodes may have looked: an outage is what none of
// them saw served.

import Base

/// How a group was answered for over a time.
package struct Availability: Hashable, Sendable {
  /// A time in which no node served the group.
  package struct Outage: Hashable, Sendable {
    package var from: Instant
    package var until: Instant
    package var cause: OutageCause
    /// Whether it was still going on at the end of the time that is looked at.
    package var isOpen = false

    package var length: Duration { until - from }
  }

  package private(set) var served: Duration = .zero
  package private(set) var unserved: Duration = .zero
  package private(set) var unknown: Duration = .zero
  /// In the order of time.
  package private(set) var outages: [Outage] = []
  /// The times of which nothing is known.
  package private(set) var gaps: [Range<Instant>] = []

  /// - Parameters:
  ///   - histories: What the journals of different nodes say.
  ///   - isComplete: Whether these are all nodes that may hold the group: then it was not served while all of them were down.
  package init(_ histories: [ServiceHistory], isComplete: Bool, from start: Instant, until end: Instant) {
    let moments = histories.flatMap { $0.spans.map(\.since) }.filter { $0 > start && $0 < end }
    var readers = histories.map { SpanReader($0.spans) }
    for (from, until) in zip([start] + moments.sorted(), moments.sorted() + [end]) where from < until {
      let standings = readers.indices.map { readers[$0].standing(at: from) }
      if standings.contains(.served) {
        served += until - from
      } else if let cause = Self.cause(standings, isComplete: isComplete) {
        unserved += until - from
        extend(from: from, until: until, cause)
      } else {
        unknown += until - from
        gaps.append(from..<until)
      }
    }
    if let last = outages.indices.last, outages[last].until == end { outages[last].isOpen = true }
  }

  /// Takes outages in place of those that the histories have shown.
  ///
  /// - Parameter all: In the order of time, without overlaps.
  mutating func adopt(_ all: [Outage], from start: Instant, until end: Instant) {
    outages = all.filter { $0.until > start && $0.from < end }.map { outage in
      Outage(
        from: max(outage.from, start),
        until: min(outage.until, end),
        cause: outage.cause,
        isOpen: outage.until >= end
      )
    }
    gaps = gaps.flatMap { (gap: Range<Instant>) -> [Range<Instant>] in
      let later: ArraySlice<Outage> = outages.suffix(bisecting: { $0.until > gap.lowerBound })
      let within: ArraySlice<Outage> = later.prefix { $0.from < gap.upperBound }
      return zip([gap.lowerBound] + within.map(\.until), within.map(\.from) + [gap.upperBound])
        .compactMap { $0 < $1 ? $0..<$1 : nil }
    }
    let whole: Duration = served + unserved + unknown
    unserved = outages.reduce(.zero) { $0 + $1.length }
    unknown = gaps.reduce(.zero) { $0 + ($1.upperBound - $1.lowerBound) }
    served = whole - unserved - unknown
  }

  /// The share of the known time in which the group was served, 0 to 1; nil when nothing is known.
  package var ratio: Double? {
    let known = served + unserved
    return known > .zero ? served / known : nil
  }

  /// The downtime that a target (0 to 1) allows over the whole period.
  package func budget(for target: Double) -> Duration { (served + unserved + unknown) * (1 - target) }

  private mutating func extend(from: Instant, until: Instant, _ cause: OutageCause) {
    guard let last = outages.last, last.until == from else {
      return outages.append(Outage(from: from, until: until, cause: cause))
    }
    outages[outages.count - 1].until = until
    if last.cause.origin == .unknown { outages[outages.count - 1].cause = cause }
  }

  /// The outage's cause according to the best-informed node; nil if some node may have served the group.
  private static func cause(_ standings: [ServiceHistory.Standing], isComplete: Bool) -> OutageCause? {
    var seen: [OutageCause] = []
    var absences: [OutageCause] = []
    for standing in standings {
      switch standing {
      case .unserved(let cause): seen.append(cause)
      case .absent(let cause): absences.append(cause)
      case .served, .unknown: break
      }
    }
    guard !seen.isEmpty || isComplete && absences.count == standings.count else { return nil }
    let all = seen + absences
    return all.first { $0.origin != .unknown } ?? all.first
  }
}

/// Reads spans in the order of time.
private struct SpanReader {
  private let spans: [ServiceHistory.Span]
  private var next = 0

  init(_ spans: [ServiceHistory.Span]) { self.spans = spans }

  mutating func standing(at time: Instant) -> ServiceHistory.Standing {
    while next < spans.count, spans[next].since <= time { next += 1 }
    return next == 0 ? .unknown : spans[next - 1].standing
  }
}
