// Derives from the journal's records when a group was served.

import Base

extension EventFilter {
  /// The records that availability is computed from. Those before a period are needed for its initial state.
  package static let ofService = EventFilter(
    kinds: [
      .transition, .master, .peer, .blocked, .outage, .agent, .start, .rideThrough, .drill, .uncertain, .group,
      .configuration, .probe,
    ],
    until: .distantFuture
  )
}

extension Timestamp {
  /// Later than everything that is noted.
  package static let distantFuture = Timestamp(milliseconds: range.upperBound)

  /// The same moment as an `Instant`, for arithmetic, or the nearest one that it can count.
  package var instant: Instant { Instant(nanoseconds: Int64(clamping: Int128(milliseconds) * 1_000_000)) }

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
      if record.kind != .probe { existing.formUnion((record.namedGroups ?? []).filter { histories[$0] != nil }) }
      for (sighting, time) in record.sightings {
        // A node-wide event applies to the groups that existed then.
        for group in record.namedGroups ?? Array(existing) {
          histories[group]?.take(sighting, at: time.instant)
        }
      }
      if record.kind == .outage, let end = record.notedPeriod?.until {
        for group in record.namedGroups ?? [] { histories[group]?.learn(servedAt: end) }
      }
    }
    return histories
  }
}

extension EventRecord {
  /// The groups that it concerns; nil if it concerns the node.
  var namedGroups: [String]? { groups ?? group.map { [$0] } }

  /// When the outage or uncertain time of a notice began, and when it ended if it has.
  var notedPeriod: (from: Instant, until: Instant?)? {
    guard let outage, let age = outage.age else { return nil }
    let from: Instant = time.instant - age
    return (from, outage.length.map { from + $0 })
  }

  /// The changes of master that the record shows.
  var sightings: [(Sighting, Timestamp)] {
    let shared: [(Sighting, Timestamp)] = isAnycast ? [(.shared, time)] : []
    switch kind {
    case .transition:
      guard let transition else { return [] }
      if transition.to == .master { return shared + [(.taken, time)] }
      return transition.from == .master ? [(.released(transition.cause(defaultText: message)), time)] : []
    case .master:
      if let span = master?.vacancy { return [(.vacant(for: span), time)] }
      // A rival is no successor.
      guard level == .info, let node = master?.node else { return [] }
      return shared + [(.held(by: node, term: master?.term), time)]
    case .rideThrough:
      guard rideThrough?.phase == .cutOff, let node = rideThrough?.node else { return [] }
      return [(.cutOff(from: node), time)]
    case .blocked:
      guard let node = blocked?.node else { return [] }
      if blocked?.isStranger == true { return [(.heldByStranger(node), time)] }
      guard let silence = blocked?.silence else { return [(.held(by: node), time)] }
      return [(.lost(node, silence: silence, OutageCause(.unknown, "\(node) stopped answering pings")), time)]
    case .peer:
      guard let peer, let node = peer.node else { return [] }
      switch peer.became {
      case .dead: return [(.lost(node, silence: peer.silence ?? .zero, .silence(of: node)), time)]
      case .left: return [(.lost(node, silence: .zero, OutageCause(.people, isPlanned: true, message)), time)]
      case .released: return [(.lost(node, silence: .zero, OutageCause(.software, message)), time)]
      default: return []
      }
    case .agent: return [(.ended(OutageCause(.software, message)), time)]
    case .start:
      let end = formerEnd.map { (Sighting.ended($0.cause), $0.time) }
      return [end, (.began, time)].compactMap(\.self)
    default: return []
    }
  }

  /// How and when the previous agent ended; nil if there was none.
  private var formerEnd: (cause: OutageCause, time: Timestamp)? {
    guard let start, let time = start.aliveUntil else { return nil }
    return switch start.end ?? .withHost {
    case .inOrder: (OutageCause(.people, isPlanned: true, "the agent was stopped"), time)
    case .alone: (OutageCause(.software, "the agent died"), time)
    case .withHost: (OutageCause(.hardware, "the host went down without a farewell"), time)
    }
  }
}
