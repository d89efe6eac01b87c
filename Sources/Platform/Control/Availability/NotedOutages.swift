// Outages that one node measured and announced to all others. They are the same in every journal, so they replace
// inferred outages. They are absent from journals of 0.1.0, and from that of a node that missed the notice.

import Base

/// The `outage` or the `uncertain` records on one group.
struct NotedOutages {
  private typealias Outage = Availability.Outage

  /// Finished outages, by id.
  private var measured: [String: Outage] = [:]
  /// Outages with no recorded end, cut off at the next event about the master.
  private var unfinished: [Outage] = []
  private var ongoing: (outage: Outage, master: String)?

  /// By how much the times of one outage may differ between the node that measured it and another.
  static let tolerance: Duration = .milliseconds(100)
  /// By how much two notices may differ about one moment: they are delayed, and the journal counts milliseconds.
  static let jitter: Duration = .milliseconds(20)

  /// Takes a journal's next record that concerns the group, or the node.
  mutating func take(_ record: EventRecord, kind: EventKind) {
    guard record.kind == kind else { return interrupt(by: record) }
    guard let notice = record.outage, let id = notice.id, let (from, until) = record.notedPeriod else { return }
    let cause = notice.cause
    guard let until else {
      ongoing = (Outage(from: from, until: from, cause: cause), notice.node ?? "")
      return
    }
    if let start = ongoing?.outage.from, ongoing?.master == notice.node, start < until + Self.tolerance {
      if from < start + Self.tolerance { ongoing = nil } else { finish(at: until) }
    }
    // An outage without length was withdrawn.
    if measured[id] == nil, until > from { measured[id] = Outage(from: from, until: until, cause: cause) }
  }

  /// All that was recorded, in any order.
  var periods: [Availability.Outage] { Array(measured.values) + unfinished }

  /// Ends the ongoing outage, if there is one.
  mutating func finish(at time: Instant) {
    guard var outage = ongoing?.outage else { return }
    outage.until = max(time, outage.from)
    unfinished.append(outage)
    ongoing = nil
  }

  /// From here on the journal knows by itself whether the group is served.
  private mutating func interrupt(by record: EventRecord) {
    guard let master = ongoing?.master else { return }
    switch record.kind {
    case .transition where record.transition?.involvesMaster == true,
      .master where record.master?.node != master,
      .peer where record.peer?.node == master && record.peer?.became != .alive:
      finish(at: record.time.instant)
    case .start: finish(at: (record.start?.aliveUntil ?? record.time).instant)
    default: break
    }
  }

  /// Returns the recorded outages and the inferred ones that match none of them, in chronological order.
  ///
  /// - Parameter end: An inferred outage that lasts until then is not over.
  func replacing(_ inferred: [Availability.Outage], until end: Instant) -> [Availability.Outage] {
    var noted: [Outage] = Self.union(Array(measured.values), jitter: Self.jitter)
    var others: [Outage] = []
    var first = 0
    for outage in Self.union(inferred + unfinished) {
      while first < noted.count, noted[first].until + Self.tolerance <= outage.from { first += 1 }
      let isLong = outage.until >= end || outage.length > Self.tolerance
      // A long inferred outage that begins after a recorded one has ended is a separate outage.
      let match: Int? = noted[first...].indices.prefix { noted[$0].from < outage.until + Self.tolerance }
        .filter { !isLong || outage.from < noted[$0].until }
        .min { Self.gap(noted[$0], outage) < Self.gap(noted[$1], outage) }
      guard let match else {
        others.append(outage)
        continue
      }
      // The node that measured may have come late, and a host's own journal knows why it fell silent.
      let isEarlier = outage.from + Self.tolerance < noted[match].from
      if isEarlier { noted[match].from = outage.from }
      if isEarlier || noted[match].cause.origin == .unknown, outage.cause.origin != .unknown {
        noted[match].cause = outage.cause
      }
    }
    let covered: [Outage] = Self.union(Array(measured.values))
    return Self.union(noted + others + unfinished.filter { $0.until >= end || Self.isUnmeasured($0, by: covered) })
  }

  /// The time between two outages; zero if they overlap.
  private static func gap(_ one: Outage, _ other: Outage) -> Duration {
    max(one.from - other.until, other.from - one.until, .zero)
  }

  /// Whether no measurement covers an outage that was cut off, for example by the death of its unhealthy master.
  private static func isUnmeasured(_ outage: Outage, by measured: [Outage]) -> Bool {
    let begun: Instant = outage.from + Self.tolerance
    let next: Outage? = measured.suffix(bisecting: { $0.until > begun }).first
    return begun < outage.until && begun < next?.from ?? outage.until
  }

  /// Merges outages that overlap or touch, keeping the cause of the first.
  ///
  /// - Parameter jitter: A later end within this span is the same end, so that all journals keep the first's length.
  static func union(_ outages: [Availability.Outage], jitter: Duration = .zero) -> [Availability.Outage] {
    var union: [Outage] = []
    for outage in outages.sorted(by: { $0.from < $1.from }) {
      guard let last = union.indices.last, outage.from <= union[last].until else {
        union.append(outage)
        continue
      }
      if outage.until > union[last].until + jitter { union[last].until = outage.until }
      if union[last].cause.origin == .unknown, outage.cause.origin != .unknown { union[last].cause = outage.cause }
    }
    return union
  }

  /// Collects the records of one kind from all journals, by group.
  static func all(_ kind: EventKind, of groups: [String], in journals: [[EventRecord]], until end: Instant) -> [String:
    NotedOutages]
  {
    var all: [String: NotedOutages] = Dictionary(groups.map { ($0, NotedOutages()) }) { first, _ in first }
    for records in journals where records.contains(where: { $0.kind == kind }) {
      for record in records {
        for group in record.namedGroups ?? groups { all[group]?.take(record, kind: kind) }
      }
      // Another node's journal was exported some time ago.
      let last: Instant = records == journals[0] ? end : records.last?.time.instant ?? end
      for group in groups { all[group]?.finish(at: last) }
    }
    return all
  }
}
