// A long journal is read in pages, from its end, so that the agent never has more than one of them in memory.

/// Something that answers questions about a journal.
package protocol JournalReader {
  /// The last `limit` records that a filter admits, oldest first.
  func page(of limit: Int, matching filter: EventFilter) throws(ControlError) -> [EventRecord]
}

extension ControlClient: JournalReader {
  package func page(of limit: Int, matching filter: EventFilter) throws(ControlError) -> [EventRecord] {
    try events(limit: limit, matching: filter)
  }
}

extension JournalReader {
  /// The last records that a filter admits, however many they are, oldest first. The filter has to name a time.
  ///
  /// - Parameter isEnough: Whether to stop after this page.
  package func journal(
    matching filter: EventFilter,
    limit: Int = .max,
    pageSize: Int = ControlProtocol.pageSize,
    isEnough: ([EventRecord]) -> Bool = { _ in false }
  ) throws(ControlError) -> [EventRecord] {
    var pages: [[EventRecord]] = []
    var next = filter
    var rest = limit
    var positions: Set<EventPosition> = []
    while rest > 0 {
      // The first page is small, because only later pages are shortened if records name thousands of groups.
      let size: Int = next.before == nil ? 32 : pageSize
      let page: [EventRecord] = try self.page(of: min(size, rest), matching: next)
      guard let first = page.first, positions.insert(first.position).inserted else { break }
      pages.append(page)
      next.before = first.position
      rest = isEnough(page) ? 0 : rest - page.count
    }
    return pages.reversed().flatMap(\.self)
  }
}
