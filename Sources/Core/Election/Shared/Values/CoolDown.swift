// After a refusal nothing is tried again for a while, and for longer after each further one in a row: a kernel or a
// hook that says no will mostly say it again, and another node can hold the group meanwhile. Where none can, the VIPs
// are down until this one has tried again: it does so much sooner.

import Base

package struct CoolDown: Hashable, Codable, Sendable {
  /// A refusal that still counts.
  package struct Refusal: Hashable, Codable, Sendable {
    package let cause: String
    /// Until when nothing is tried again.
    package let until: Instant
    /// The same where no other node could hold the group.
    fileprivate let soonest: Instant

    func end(isAlone: Bool) -> Instant { isAlone ? soonest : until }
  }

  /// The refusal that counts now; nil when there is none.
  package private(set) var refusal: Refusal?
  private var inARow = 0

  /// The pause after a first refusal where no other node could hold the group, and the longest one there: each attempt
  /// is in the log, and runs hooks.
  static let shortest: Duration = .milliseconds(250)
  package static let longestAlone: Duration = .seconds(30)
  /// The pause after a first refusal, and the longest one.
  package static let first: Duration = .seconds(5)
  package static let longest: Duration = .seconds(300)

  package mutating func refuse(because cause: String, at now: Instant) {
    refusal = Refusal(
      cause: cause,
      until: now + Self.first.doubled(inARow, atMost: Self.longest),
      soonest: now + Self.shortest.doubled(inARow, atMost: Self.longestAlone)
    )
    inARow += 1
  }

  /// Takes a refusal that says nothing of the next one.
  package mutating func refuse(because cause: String, until: Instant) {
    refusal = Refusal(cause: cause, until: until, soonest: until)
  }

  /// Ends the pause; the next refusal costs more all the same.
  package mutating func end() { refusal = nil }

  /// Notes a success: the next refusal is the first of its row.
  package mutating func succeed() { inARow = 0 }
}
