// Many groups that need a majority move a few at a time. A master must read its voters' answers within a part of an interval. Behind the
// news of a thousand groups they would come too late: it would lose its mandate, and all groups would move again, for ever.

import Vocabulary

/// Gives each move its time: a token bucket.
struct Pacer: Hashable, Codable, Sendable {
  /// When all moves so far are paid for.
  private var paidAt = Instant(nanoseconds: .min)

  /// So many groups move at once, and of the others one in each spacing.
  private static let burst = 100
  private static let spacing: Duration = .milliseconds(1)
  /// Those that wait go together, in one datagram and one request to the kernel.
  private static let batch = spacing * 25

  /// How long the last of so many groups waits.
  static func delay(ofGroups count: Int) -> Duration { count > burst ? spacing * (count - burst) + batch : .zero }

  /// When one more group may move.
  mutating func reserve(at now: Instant) -> Instant {
    paidAt = max(paidAt, now - Self.spacing * Self.burst) + Self.spacing
    guard paidAt > now else { return now }
    let batch = Self.batch.nanoseconds
    return Instant(nanoseconds: (paidAt.nanoseconds / batch + 1) * batch)
  }
}

extension Settings {
  /// How much later than the first group the last one moves, when all do.
  package var pacing: Duration { Pacer.delay(ofGroups: groups.count { $0.safety == .quorum }) }
}

extension Group {
  /// Waits until the group may be claimed or offered, if others go first. Whether they do.
  mutating func waitForSlot(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard needsMajority else { return false }
    if slot == nil { slot = outbox.pacer.reserve(at: context.now) }
    return slot.map { context.now < $0 } ?? false
  }

  /// Gives up a slot whose time has come, used or not.
  mutating func settleSlot(_ context: Context) {
    if let slot, !wait(for: .slot, until: slot, context) { self.slot = nil }
  }
}
