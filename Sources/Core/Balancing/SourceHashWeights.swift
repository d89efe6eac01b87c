// Weights for the scheduler `sh`. It deals its 256 buckets to the servers in turn, to each as many in a row as its
// weight, and stops when none is left (net/netfilter/ipvs/ip_vs_sh.c). So with four servers of weight 100 the last one
// gets no client.

import Base

/// Turns configured weights into those that give each server its share under `sh`.
package struct SourceHashWeights: Sendable {
  /// The size of the kernel's table, unless it was built with another CONFIG_IP_VS_SH_TAB_BITS.
  package static let buckets: Int = 256
  /// Weights up to this sum are dealt eight times or more, so the incomplete last round matters little.
  private static let smallSum: Int = 32

  /// What makes the weights small enough; nil when nothing does. It depends on the configuration alone, so that a
  /// server's health does not change the weights of the others.
  private let divisor: Int?

  init(configured: [UInt16]) {
    let weights: [Int] = configured.map { Int($0) }
    let sum: Int = weights.reduce(0, +)
    let common: Int = sum <= Self.smallSum ? 1 : weights.reduce(0, Self.greatestCommonDivisor)
    divisor = sum / common <= Self.smallSum || weights.max() == common ? common : nil
  }

  /// The servers as the kernel is to have them. A weight of 0 stays 0, and no other becomes 0.
  func scale(_ servers: [RealServer]) -> [RealServer] {
    let weights: [Int] = servers.map { Int($0.weight) }
    let shares: [Int]
    if let divisor {
      shares = weights.map { $0 == 0 ? 0 : max($0 / divisor, 1) }
    } else {
      shares = Self.apportion(weights)
    }
    var scaled: [RealServer] = servers
    for index in scaled.indices { scaled[index].weight = UInt16(clamping: shares[index]) }
    return scaled
  }

  /// Shares that fill the table in exactly one round.
  private static func apportion(_ weights: [Int]) -> [Int] {
    let serving: [Int] = weights.indices.filter { weights[$0] > 0 }
    let total: Int = weights.reduce(0, +)
    // A server without weight takes one bucket all the same.
    let room: Int = max(buckets - (weights.count - serving.count), serving.count)
    var shares: [Int] = weights.map { $0 == 0 ? 0 : max($0 * room / total, 1) }
    let excess: Int = shares.reduce(0, +) - room
    for _ in 0..<abs(excess) {
      let owed: [Int] = weights.indices.map { weights[$0] * room - shares[$0] * total }
      let candidates: [Int] = excess < 0 ? serving : serving.filter { shares[$0] > 1 }
      let sign: Int = excess.signum()
      guard let chosen = candidates.min(by: { owed[$0] * sign < owed[$1] * sign }) else { break }
      shares[chosen] -= sign
    }
    return shares
  }

  private static func greatestCommonDivisor(_ one: Int, _ other: Int) -> Int {
    other == 0 ? one : greatestCommonDivisor(other, one % other)
  }
}
