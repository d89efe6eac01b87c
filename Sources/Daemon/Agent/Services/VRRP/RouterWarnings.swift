// Deduplicates warnings about a virtual router's advertisements. Each fault recurs at every interval, so it is logged
// once and shown in the status for as long as it lasts.

import Base

/// The warnings of one virtual router. Pure.
struct RouterWarnings {
  private var ends: [String: Instant] = [:]

  /// The limit on distinct warnings, since any host on the link can forge source addresses.
  private static let most: Int = 16
  private static let shortest: Duration = .seconds(60)

  /// Records a warning, and returns whether it is new and should be logged.
  ///
  /// - Parameter interval: The advertisement interval, at which the cause recurs.
  mutating func note(_ text: String, every interval: Duration, at now: Instant) -> Bool {
    ends = ends.filter { now < $0.value }
    let isNew: Bool = ends[text] == nil
    guard !isNew || ends.count < Self.most else { return false }
    ends[text] = now + max(Self.shortest, interval * 3)
    return isNew
  }

  /// The warnings whose cause was seen recently.
  func current(at now: Instant) -> [String] { ends.filter { now < $0.value }.keys.sorted() }
}
