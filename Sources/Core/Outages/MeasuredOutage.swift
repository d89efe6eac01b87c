// An outage as one node has measured it, and as heartbeats carry it.

import Base
import Heartbeats

/// A time in which the clients of some groups were not served. Times are of this node's clock.
package struct MeasuredOutage: Hashable, Sendable {
  /// Zero until the outage is published.
  package private(set) var id: UInt64
  package var groups: [String]
  package let from: Instant
  /// In whole microseconds; nil while it goes on.
  package let length: Duration?
  package let cause: OutageCause
  /// Whether the clients may have been served after all.
  package let isUncertain: Bool

  /// By their numbers on the wire.
  private static let origins: [OutageCause.Origin] = [.unknown, .hardware, .software, .people, .environment]

  /// An outage measured on this node.
  package init(groups: [String], from: Instant, until: Instant?, cause: OutageCause, isUncertain: Bool = false) {
    self.isUncertain = isUncertain
    (id, self.groups, self.from) = (0, groups, from)
    length = until.map { .microseconds(max(($0 - from).nanoseconds, 0) / 1_000) }
    self.cause = OutageCause(cause.origin, isPlanned: cause.isPlanned, OutageNotice.sendable(cause.text))
  }

  /// An outage that a peer has just reported.
  package init(_ notice: OutageNotice, groups: [String], at now: Instant) {
    (id, self.groups, from) = (notice.id, groups, now - .microseconds(notice.age))
    isUncertain = notice.isUncertain
    length = notice.length.map { .microseconds($0) }
    let origin: OutageCause.Origin = Self.origins.dropFirst(Int(notice.origin)).first ?? .unknown
    cause = OutageCause(origin, isPlanned: notice.isPlanned, notice.cause)
  }

  /// The notice for the other nodes. It quotes no program, since heartbeats are not encrypted.
  package func notice(at now: Instant) -> OutageNotice {
    var notice = OutageNotice(
      id: id,
      groups: groups.map(WireID.init(name:)),
      age: (now - from).nanoseconds / 1_000,
      length: length.map { $0.nanoseconds / 1_000 },
      origin: UInt8(Self.origins.firstIndex(of: cause.origin) ?? 0),
      isPlanned: cause.isPlanned,
      cause: ProgramOutput.removed(from: cause.text)
    )
    notice.isUncertain = isUncertain
    return notice
  }

  /// The same with the id by which all journals know it.
  package func published(as id: UInt64) -> MeasuredOutage {
    var copy: MeasuredOutage = self
    copy.id = id
    return copy
  }

  /// Merges the outages that have one cause, each result as long as all that it stands for.
  ///
  /// - Parameter most: Up to so many groups keep their own outages.
  package static func digest(_ outages: [MeasuredOutage], above most: Int) -> [MeasuredOutage] {
    let sorts: [Sort: [MeasuredOutage]] = Dictionary(grouping: outages) {
      Sort(cause: $0.cause, isOver: $0.length != nil, isUncertain: $0.isUncertain)
    }
    return sorts.values.flatMap { (all: [MeasuredOutage]) -> [MeasuredOutage] in
      let groups: Int = Set(all.flatMap(\.groups)).count
      guard groups > most, groups == all.count else { return all }
      return stride(from: 0, to: all.count, by: OutageNotice.mostGroups).map { start in
        let some: ArraySlice<MeasuredOutage> = all[start...].prefix(OutageNotice.mostGroups)
        return MeasuredOutage(
          groups: some.flatMap(\.groups),
          from: some.map(\.from).min() ?? all[start].from,
          until: some.compactMap { outage in outage.length.map { outage.from + $0 } }.max(),
          cause: all[start].cause,
          isUncertain: all[start].isUncertain
        )
      }
    }.sorted { $0.from < $1.from }
  }

  private struct Sort: Hashable {
    let cause: OutageCause
    let isOver: Bool
    let isUncertain: Bool
  }
}
