// The availability of each group, for `baton report` and the status page.

import Base

/// A group's availability during a period.
package struct AvailabilityReport: Codable, Hashable, Sendable {
  /// Where an outage came from.
  package struct Origin: OpenWord {
    package static let hardware = Self(rawValue: "hardware")
    package static let software = Self(rawValue: "software")
    package static let people = Self(rawValue: "people")
    package static let environment = Self(rawValue: "environment")
    package static let unknown = Self(rawValue: "unknown")

    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }
  }

  /// A time in which no node served the group.
  package struct Outage: Codable, Hashable, Sendable {
    package var from: Timestamp
    /// Nil while the outage lasts.
    @Nullable package var until: Timestamp?
    package var seconds: Double
    /// Whether the outage was requested or configured.
    package var planned: Bool
    package var origin: Origin
    package var cause: String
    /// Whether it was part of a hiccup that was ridden through, so that the old master's connections went on.
    @Nullable package var riddenThrough: Bool? = false
    /// Whether it began and ended during a drill of the group.
    @Nullable package var drill: Bool? = false

    /// A planned move that was over before a client repeats its SYN. It counts, but is no cause for alarm.
    package var isHandover: Bool { planned && until != nil && seconds < Self.longestHandoverSeconds }

    package static let longestHandoverSeconds: Double = 1
  }

  /// A time of which nothing is known.
  package struct Gap: Codable, Hashable, Sendable {
    package var from: Timestamp
    package var until: Timestamp
  }

  package var group: String
  package var from: Timestamp
  package var until: Timestamp
  package var servedSeconds: Double
  package var unservedSeconds: Double
  package var unknownSeconds: Double
  /// The share of the known time in which the group was served, in percent; nil when nothing is known.
  @Nullable package var availability: Double?
  /// The availability target; nil if none is configured.
  @Nullable package var target: Double?
  /// The downtime that the target still allows in this period; negative once the target is missed.
  @Nullable package var budgetSeconds: Double?
  /// In the order of time.
  package var outages: [Outage]
  /// The times of which nothing is known.
  package var gaps: [Gap]
  /// When the old master got the group back after a hiccup.
  @Nullable package var hiccups: [Timestamp]? = []
  /// The part of `servedSeconds` in which clients may not have been served.
  @Nullable package var uncertainSeconds: Double? = 0
  @Nullable package var uncertain: [UncertainPeriod]? = []

  package init(_ availability: Availability, of group: GroupReport, from: Timestamp, until: Timestamp) {
    self.group = group.name
    self.from = from
    self.until = until
    servedSeconds = availability.served.inSeconds
    unservedSeconds = availability.unserved.inSeconds
    unknownSeconds = availability.unknown.inSeconds
    self.availability = availability.ratio.map { $0 * 100 }
    let target = group.availabilityTarget
    self.target = target
    budgetSeconds = target.map { (availability.budget(for: $0 / 100) - availability.unserved).inSeconds }
    gaps = availability.gaps.map { Gap(from: Timestamp($0.lowerBound), until: Timestamp($0.upperBound)) }
    outages = availability.outages.map { outage in
      Outage(
        from: Timestamp(outage.from),
        until: outage.isOpen ? nil : Timestamp(outage.until),
        seconds: outage.length.inSeconds,
        planned: outage.cause.isPlanned,
        origin: Origin(rawValue: outage.cause.origin.rawValue),
        cause: outage.cause.text
      )
    }
  }

  /// The reports on groups.
  ///
  /// - Parameters:
  ///   - journals: What each node has noted. More than one give a whole picture.
  ///   - from: When the time begins; no earlier than the first record.
  package static func all(
    _ groups: [GroupReport],
    _ journals: [[EventRecord]],
    from: Timestamp,
    until: Timestamp
  ) -> [AvailabilityReport] {
    let journals: [[EventRecord]] = journals.map(GroupLineage.withPresentNames)
    guard let first = journals.first else { return [] }
    let aligned = [first] + journals.dropFirst().map { $0.aligned(to: first) }
    let histories = aligned.map { ServiceHistory.all(of: groups.map(\.name), in: $0) }
    let noted = NotedOutages.all(.outage, of: groups.map(\.name), in: aligned, until: until.instant)
    let uncertain = NotedOutages.all(.uncertain, of: groups.map(\.name), in: aligned, until: until.instant)
    let weighted: [[String: [Availability.Outage]]] = aligned.enumerated().map { index, records in
      // Another node's journal was exported some time ago.
      let end: Timestamp = index == 0 ? until : records.last?.time ?? until
      return WeightedFailures.all(of: groups, in: records, until: end.instant)
    }
    let returns: [String?: [EventRecord]] = Dictionary(
      grouping: aligned.joined().filter { $0.rideThrough?.phase == .returned },
      by: \.group
    )
    let drills = DrillPeriods(aligned.joined())
    return groups.map { group in
      var availability = Availability(
        histories.compactMap { $0[group.name] },
        isComplete: journals.count >= group.nodes.count,
        from: from.instant,
        until: until.instant
      )
      if let outages = noted[group.name]?.replacing(availability.outages, until: until.instant) {
        availability.adopt(outages, from: from.instant, until: until.instant)
      }
      var report = AvailabilityReport(availability, of: group, from: from, until: until)
      var periods: [Availability.Outage] = uncertain[group.name]?.periods ?? []
      for inferred in weighted { periods += inferred[group.name] ?? [] }
      let parts = UncertainPeriod.all(periods, in: availability, from: from.instant, until: until.instant)
      report.uncertain = parts
      report.uncertainSeconds = parts.map(\.seconds).reduce(0, +)
      report.noteHiccups(returns[group.name] ?? [], limit: group.rideThrough?.limit ?? .zero)
      // An outage that is cut off at `from` may have begun before the drill.
      for (index, outage) in report.outages.enumerated() where outage.from > from {
        report.outages[index].drill = drills.covers(
          group.name,
          from: outage.from,
          until: outage.until ?? .distantFuture
        )
      }
      return report
    }
  }

  /// Marks the two outages of each hiccup: the takeover, and the move back.
  private mutating func noteHiccups(_ returns: [EventRecord], limit: Duration) {
    var times: [Timestamp] = []
    for record in returns.sorted(by: { $0.time < $1.time }) where record.time >= from && record.time <= until {
      // Both nodes note a return.
      if times.last.map({ record.time - $0 > Self.sameMoment }) ?? true { times.append(record.time) }
      // Only the successor knows when it took over. For the old master's record, use the last outage within the limit.
      let took = record.rideThrough?.took
      let earliest: Timestamp = record.time + (.zero - (took ?? limit) - Self.sameMoment)
      let isMoveBack = { (outage: Outage) -> Bool in
        outage.from - record.time < Self.sameMoment && record.time - outage.from < Self.sameMoment
      }
      let end: Int = outages.suffix(bisecting: { $0.from - record.time >= Self.sameMoment }).startIndex
      let takeover: Int? = outages[..<end].lastIndex { $0.from < record.time && !isMoveBack($0) }
      for index in (takeover ?? 0)..<end where !outages[index].planned && outages[index].until ?? until >= earliest {
        if index == takeover || isMoveBack(outages[index]) { outages[index].riddenThrough = true }
      }
    }
    hiccups = times
  }

  /// Records this close describe the same hiccup.
  private static let sameMoment: Duration = .milliseconds(100)
}

extension Duration {
  /// Seconds with their fraction.
  package var inSeconds: Double { Double(nanoseconds) / 1_000_000_000 }
}

/// A percentage with as many digits as it takes to tell it from 100: `99.9987 %`.
package func percentText(_ percent: Double) -> String {
  guard percent < 100 else { return "100 %" }
  // Rounding down never overstates the availability.
  var scale = 100.0
  while scale < 1_000_000, (percent * scale).rounded(.down) / scale >= 100 - 2 / scale { scale *= 10 }
  return "\((percent * scale).rounded(.down) / scale) %"
}
