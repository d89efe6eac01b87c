// A master puts back the addresses that another program has deleted.

import Base

/// Tracks the VIPs that have disappeared from a master's interfaces, and the attempts to restore them.
struct Repairs: Hashable, Codable, Sendable {
  var missing: Set<VirtualAddress> = []
  /// The VIPs that the kernel is adding again, keyed by operation number.
  var underWay: [UInt64: [VirtualAddress]] = [:]
  /// When the missing VIPs are next added, after the kernel has refused or another program has deleted them again.
  var retryAt: Instant?
  /// The number of consecutive times that the kernel has refused to restore the VIPs.
  private var refusals = 0
  /// The VIPs that have been restored, with when that was and how often they were deleted again.
  private var fights: [VirtualAddress: Fight] = [:]

  /// The history of one VIP that another program deletes whenever it is restored.
  private struct Fight: Hashable, Codable {
    var repairedAt: Instant
    /// The number of consecutive times that the VIP was deleted soon after it had been restored.
    var undone = 0
  }

  /// Schedules a retry with backoff, after the kernel has refused to restore VIPs that no other node could serve.
  mutating func refuse(at now: Instant) {
    retryAt = now + CoolDown.shortest.doubled(refusals, atMost: CoolDown.first)
    refusals += 1
  }

  /// Records that the VIPs have been restored, and resets the backoff.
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
  /// How long a restored VIP must stay in place for the backoff to be reset.
  private static let quietPeriod: Duration = .seconds(5)
}
