// A long journal is read in pages, from its end, so that the agent never has more than one of them in memory.

/// Tells a record from all others of a journal.
package struct EventPosition: Codable, Hashable, Sendable {
  package let time: Timestamp
  package let sequence: UInt64

  package init(time: Timestamp, sequence: UInt64) { (self.time, self.sequence) = (time, sequence) }
}

extension EventRecord {
  package var position: EventPosition { EventPosition(time: time, sequence: sequence) }
}

extension ControlProtocol {
  /// How many records are asked for at once.
  package static let pageSize: Int = 500
}

extension ControlClient {
  /// The last records that a filter admits, however many they are, oldest first. The filter has to name a time.
  ///
  /// - Parameter isEnough: Whether nothing is wanted that is older than a page.
  package func journal(
    matching filter: EventFilter,
    limit: Int = .max,
    isEnough: ([EventRecord]) -> Bool = { _ in false }
  ) throws(ControlError) -> [EventRecord] {
    var pages: [[EventRecord]] = []
    var (next, rest): (EventFilter, Int) = (filter, limit)
    var positions: Set<EventPosition> = []
    while rest > 0 {
      // Only those after the first are cut short where records name thousands of groups.
      let size: Int = next.before == nil ? 32 : ControlProtocol.pageSize
      let page: [EventRecord] = try events(limit: min(size, rest), matching: next)
      if page.contains(where: { $0.position == next.before }) {
        // 0.1.0 knows no pages.
        return try events(limit: min(limit, ControlProtocol.maximumEventLimit), matching: filter)
      }
      guard let first = page.first, positions.insert(first.position).inserted else { break }
      pages.append(page)
      (next.before, rest) = (first.position, isEnough(page) ? 0 : rest - page.count)
    }
    return pages.reversed().flatMap(\.self)
  }
}
