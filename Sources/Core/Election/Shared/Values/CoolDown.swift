// Exponential backoff after the kernel or a hook has refused to let this node become master. The refusal is likely to
// repeat, and another node can hold the group meanwhile. If no other node can, the VIPs are down until the retry, so
// the backoff is much shorter.

import Base

package struct CoolDown: Hashable, Codable, Sendable {
  /// A refusal whose backoff is still running.
  package struct Refusal: Hashable, Codable, Sendable {
    package let cause: String
    /// The end of the normal backoff.
    package let until: Instant
    /// The end of the shorter backoff that applies if no other node could hold the group.
    fileprivate let soonest: Instant

    func end(isAlone: Bool) -> Instant { isAlone ? soonest : until }
  }

  /// The refusal that caused the current backoff, or nil if there is no backoff.
  package private(set) var refusal: Refusal?
  private var inARow = 0

  /// The first backoff if no other node could hold the group. It grows to `longestAlone`, because each attempt is
  /// logged and runs hooks.
  static let shortest: Duration = .milliseconds(250)
  package static let longestAlone: Duration = .seconds(30)
  /// The backoff after the first refusal. It doubles up to `longest`.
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

  /// Records a refusal with a fixed retry time, without lengthening later backoffs.
  package mutating func refuse(because cause: String, until: Instant) {
    refusal = Refusal(cause: cause, until: until, soonest: until)
  }

  /// Ends the current backoff but keeps the count of refusals, so the next backoff is still longer.
  package mutating func end() { refusal = nil }

  /// Records a success, which resets the next backoff to its initial length.
  package mutating func succeed() { inARow = 0 }
}
