// What the journal's records say of how a group was answered for.

import Base

extension EventFilter {
  /// The records that availability is made of: all that there are, since what happened before a time says how it began.
  package static let ofService = EventFilter(
    kind: "transition,master,peer,blocked,outage,agent,start,ride-through,drill,uncertain,group,configuration,probe",
    until: .distantFuture
  )
}

extension Timestamp {
  /// Later than everything that is noted.
  package static let distantFuture = Timestamp(milliseconds: range.upperBound)

  /// The same moment for those who count.
  package var instant: Instant { Instant(nanoseconds: milliseconds * 1_000_000) }

  package init(_ instant: Instant) { self.init(milliseconds: instant.nanoseconds / 1_000_000) }
}

extension ServiceHistory {
  /// The histories of groups, by their names.
  ///
  /// - Parameter records: What one node has noted, in any order.
  package static func all(of groups: [String], in records: [EventRecord]) -> [String: ServiceHistory] {
    var histories = Dictionary(groups.map { ($0, ServiceHistory()) }, uniquingKeysWith: { first, _ in first })
    var existing: Set<String> = []
    for record in records.sorted(by: { ($0.time, $0.sequence) < ($1.time, $1.sequence) }) {
      // A probe may report before the `start` record is written.
      if record.kind != "probe" { existing.formUnion((record.namedGroups ?? []).filter { histories[$0] != nil }) }
      for (sighting, time) in record.sightings {
        // A node-wide event applies to the groups that existed then.
        for group in record.namedGroups ?? Array(existing) {
          histories[group]?.take(sighting, at: time.instant)
        }
      }
    }
    return histories
  }
}

extension EventRecord {
  /// The groups that it concerns; nil if it concerns the node.
  var namedGroups: [String]? { groups ?? group.map { [$0] } }

  /// What it says of the group that it concerns.
  var sightings: [(Sighting, Timestamp)] {
    let shared: [(Sighting, Timestamp)] = fields["anycast"] == "true" ? [(.shared, time)] : []
    switch kind {
    case "transition":
      if fields["to"] == "master" { return shared + [(.taken, time)] }
      return fields["from"] == "master" ? [(.released(cause(fields["reason"] ?? message)), time)] : []
    case "master":
      if let span = microseconds("vacantMicroseconds") { return [(.vacant(for: span), time)] }
      // A rival is no successor.
      guard level == .info, let node = fields["node"] else { return [] }
      return shared + [(.held(by: node, term: fields["term"]), time)]
    case "ride-through":
      guard fields["phase"] == "cut-off", let node = fields["node"] else { return [] }
      return [(.cutOff(from: node), time)]
    case "blocked":
      guard let node = fields["node"] else { return [] }
      if fields["stranger"] == "true" { return [(.heldByStranger(node), time)] }
      guard let silence = microseconds("silenceMicroseconds") else { return [(.held(by: node), time)] }
      return [(.lost(node, silence: silence, OutageCause(.unknown, "\(node) stopped answering pings")), time)]
    case "peer":
      guard let node = fields["node"] else { return [] }
      switch fields["became"] {
      case "dead":
        return [(.lost(node, silence: microseconds("silenceMicroseconds") ?? .zero, .silence(of: node)), time)]
      case "left": return [(.lost(node, silence: .zero, OutageCause(.people, isPlanned: true, message)), time)]
      case "released": return [(.lost(node, silence: .zero, OutageCause(.software, message)), time)]
      default: return []
      }
    case "agent": return [(.ended(OutageCause(.software, message)), time)]
    case "start":
      let end = formerEnd.map { (Sighting.ended($0.cause), $0.time) }
      return [end, (.began, time)].compactMap(\.self)
    default: return []
    }
  }

  func cause(_ text: String) -> OutageCause {
    let origin: OutageCause.Origin = fields["origin"].flatMap(OutageCause.Origin.init) ?? .unknown
    let isPlanned: Bool = fields["planned"] == "true"
    // 0.1.0 gave a failback no origin. Releases up to 0.4.0 blamed the operator, and only their text tells it apart.
    let isFailback: Bool = isPlanned && (origin == .unknown || text.hasSuffix(": a higher-ranked node returned"))
    return OutageCause(isFailback ? .software : origin, isPlanned: isPlanned, text)
  }

  /// How and when the agent before the one that began now ended; nil when there was none.
  private var formerEnd: (cause: OutageCause, time: Timestamp)? {
    guard let time = fields["aliveUntil"].flatMap({ Timestamp($0) }) else { return nil }
    return switch fields["end"] {
    case "in order": (OutageCause(.people, isPlanned: true, "the agent was stopped"), time)
    case "agent": (OutageCause(.software, "the agent died"), time)
    default: (OutageCause(.hardware, "the host went down without a farewell"), time)
    }
  }

  /// A span in a field; nil also for one of more than 35 years, which a file from elsewhere may have.
  func microseconds(_ key: String) -> Duration? {
    fields[key].flatMap { Int64($0) }.flatMap { (0..<1 << 50).contains($0) ? .microseconds($0) : nil }
  }
}
