// A long journal is read in pages, from its end, so that the agent never has more than one of them in memory.

extension ControlClient {
  /// The last records that a filter admits, however many they are, oldest first. The filter has to name a time.
  ///
  /// - Parameter isEnough: Whether to stop after this page.
  package func journal(
    matching filter: EventFilter,
    limit: Int = .max,
    isEnough: ([EventRecord]) -> Bool = { _ in false }
  ) throws(ControlError) -> [EventRecord] {
    var pages: [[EventRecord]] = []
    var next = filter
    var rest = limit
    var positions: Set<EventPosition> = []
    while rest > 0 {
      // The first page is small, because only later pages are shortened if records name thousands of groups.
      let size: Int = next.before == nil ? 32 : ControlProtocol.pageSize
      let page: [EventRecord] = try events(limit: min(size, rest), matching: next)
      guard let first = page.first, positions.insert(first.position).inserted else { break }
      pages.append(page)
      next.before = first.position
      rest = isEnough(page) ? 0 : rest - page.count
    }
    return pages.reversed().flatMap(\.self)
  }
}
