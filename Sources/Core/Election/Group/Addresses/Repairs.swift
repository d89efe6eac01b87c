// A master puts back the addresses that another program has deleted.

import Base

/// Addresses that are missing while the group is held.
struct Repairs: Hashable, Codable, Sendable {
  var missing: Set<VirtualAddress> = []
  /// The additions that are under way.
  var underWay: [UInt64: [VirtualAddress]] = [:]
  /// When they are tried again after a refusal, or in a fight.
  var retryAt: Instant?
  /// How often in a row the kernel has refused.
  private var refusals = 0
  /// The addresses that were put back, and how that went.
  private var fights: [VirtualAddress: Fight] = [:]

  /// Another program removes an address as often as it is restored.
  private struct Fight: Hashable, Codable {
    var repairedAt: Instant
    /// How often in a row it was removed soon after it had been put back.
    var undone = 0
  }

  /// Takes note that the kernel has refused to put addresses back, while no other node could serve them.
  mutating func refuse(at now: Instant) {
    retryAt = now + CoolDown.shortest.doubled(refusals, atMost: CoolDown.first)
    refusals += 1
  }

  /// Takes note that addresses are back.
  mutating func succeed(_ addresses: [VirtualAddress]) {
    missing.subtract(addresses)
    refusals = 0
  }

  /// Notes that an address is gone, and returns the delay before it is put back: none the first time, and a growing one
  /// if another program keeps deleting it.
  mutating func pause(after loss: VirtualAddress, at now: Instant) -> Duration {
    guard let former = fights[loss], now - former.repairedAt < Self.quietPeriod else {
      fights[loss] = Fight(repairedAt: now)
      return .zero
    }
    let pause = Self.firstPause.doubled(former.undone, atMost: Self.longestPause)
    fights[loss] = Fight(repairedAt: now + pause, undone: former.undone + 1)
    return pause
  }

  private static let firstPause: Duration = .milliseconds(20)
  private static let longestPause: Duration = .seconds(2)
  /// How long an address must have stayed for its next loss to be the first one.
  private static let quietPeriod: Duration = .seconds(5)
}
