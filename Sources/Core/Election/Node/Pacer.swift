// Many groups move a few at a time. A master must renew its lease, and read its voters' answers, within a part of an interval. Behind the
// work for thousands of groups that would come too late: it would lose them all, and all would move again, for ever.

import Base

/// Gives each move its time: a token bucket.
struct Pacer: Hashable, Codable, Sendable {
  /// How a group moves.
  enum Move {
    case takeover, handover

    /// The time that it is given: the more questions and answers it takes, the more.
    fileprivate func price(_ safety: Safety) -> Duration {
      .microseconds(safety == .quorum || self == .handover ? 1000 : 200)
    }
  }

  /// When all moves so far are paid for.
  private var paidAt = Instant(nanoseconds: .min)

  /// Moves for so much are made at once.
  private static let burst: Duration = .milliseconds(100)
  /// Those that wait go together, in one round of datagrams and one request to the kernel.
  private static let batch: Duration = .milliseconds(25)

  /// How long the last of such groups waits.
  static func delay(of move: Move, _ groups: [Safety]) -> Duration {
    let voted = move.price(.quorum) * groups.count { $0 == .quorum }
    return groups.count > Node.mostAtOnce || voted > burst ? groups.map(move.price).reduce(batch - burst, +) : .zero
  }

  /// When one more group may move.
  mutating func reserve(_ move: Move, _ safety: Safety, at now: Instant) -> Instant {
    paidAt = max(paidAt, now - Self.burst) + move.price(safety)
    guard paidAt > now else { return now }
    let batch = Self.batch.nanoseconds
    return Instant(nanoseconds: (paidAt.nanoseconds / batch + 1) * batch)
  }
}

extension Node {
  /// So many groups conclude in one turn. If there are no more, they move at once, too, unless they need votes.
  package static let mostAtOnce = 1000
}

extension Settings {
  /// How much later than the first group the last one is taken over, when all are.
  package var pacing: Duration { Pacer.delay(of: .takeover, groups.map(\.safety)) }
}

extension Group {
  /// Waits until the group may be claimed, taken or offered, if others go first. Whether they do.
  mutating func waitForSlot(of move: Pacer.Move, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard needsMajority || context.pacing > .zero else { return false }
    if slot == nil { slot = outbox.pacer.reserve(move, settings.safety, at: context.now) }
    return slot.map { context.now < $0 } ?? false
  }

  /// Puts off all conclusions for a moment.
  mutating func waitForTurn(_ context: Context) {
    alarms = Alarms()
    alarms.set(.turn, at: context.now + .milliseconds(1))
  }

  /// Gives up a slot whose time has come, used or not.
  mutating func settleSlot(_ context: Context) {
    if let slot, !wait(for: .slot, until: slot, context) { self.slot = nil }
  }
}
