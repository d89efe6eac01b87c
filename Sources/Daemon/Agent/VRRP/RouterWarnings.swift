// What is wrong with the advertisements of a virtual router. Each fault comes again with every interval: the log has it
// once, and the status for as long as it lasts.

import Base

/// The warnings of one virtual router. Pure.
struct RouterWarnings {
  private var ends: [String: Instant] = [:]

  /// Anybody on the link can make up senders.
  private static let most: Int = 16
  private static let shortest: Duration = .seconds(60)

  /// Takes a warning; whether it is to be logged.
  ///
  /// - Parameter interval: How often its cause comes again.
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
