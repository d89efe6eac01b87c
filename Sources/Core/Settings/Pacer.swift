// Many groups move a few at a time. A master must renew its lease, and read its voters' answers, within a part of an
// interval. Behind the work for thousands of groups that would come too late: it would lose them all, and all would
// move again, for ever.

import Base

/// Gives each move its time: a token bucket.
package struct Pacer: Hashable, Codable, Sendable {
  /// How a group moves.
  package enum Move {
    case takeover, handover

    /// The time that it is given: the more questions and answers it takes, the more.
    fileprivate func price(_ safety: Safety) -> Duration {
      .microseconds(safety == .quorum || self == .handover ? 1000 : 200)
    }
  }

  /// When all moves so far are paid for.
  private var paidAt = Instant(nanoseconds: .min)
  /// The same for planned moves, which are counted apart so that they hold up no urgent move.
  private var plannedPaidAt = Instant(nanoseconds: .min)

  package init() {}

  /// Up to so many groups move without pacing, unless they need votes.
  package static let mostAtOnce: Int = 1000
  /// Moves for so much are made at once.
  private static let burst: Duration = .milliseconds(100)
  /// Waiting groups go together, in one round of datagrams and one request to the kernel.
  private static let batch: Duration = .milliseconds(25)
  /// The clients of all groups that move together wait for the last one, so a planned move starts with only this much.
  private static let plannedBurst: Duration = .milliseconds(32)

  /// The time that a group gets in a planned move. With a virtual MAC address, the successor must create an interface.
  package static func plannedPrice(of group: GroupSettings) -> Duration {
    group.delivery.virtualMAC == nil ? .microseconds(400) : .milliseconds(8)
  }

  /// How long the last of such groups waits.
  package static func delay(of move: Move, _ groups: [Safety]) -> Duration {
    let voted = move.price(.quorum) * groups.count { $0 == .quorum }
    return groups.count > mostAtOnce || voted > burst ? groups.map(move.price).reduce(batch - burst, +) : .zero
  }

  /// When one more group may move.
  package mutating func reserve(_ move: Move, _ safety: Safety, at now: Instant) -> Instant {
    Self.pay(move.price(safety), burst: Self.burst, &paidAt, at: now)
  }

  /// When one more group may be handed over, if its master can serve it until then.
  package mutating func reservePlanned(_ price: Duration, at now: Instant) -> Instant {
    Self.pay(price, burst: Self.plannedBurst, &plannedPaidAt, at: now)
  }

  private static func pay(_ price: Duration, burst: Duration, _ paidAt: inout Instant, at now: Instant) -> Instant {
    paidAt = max(paidAt, now - burst) + price
    guard paidAt > now else { return now }
    let batch = Self.batch.nanoseconds
    return Instant(nanoseconds: (paidAt.nanoseconds / batch + 1) * batch)
  }
}

extension ClusterSettings {
  /// How much later than the first group the last one is taken over, when all are.
  package var pacing: Duration { Pacer.delay(of: .takeover, groups.map(\.safety)) }
}
