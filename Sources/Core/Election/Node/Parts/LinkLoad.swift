// Distinguishes a link that loses answers because it is saturated from one that carries only a switch's own frames.

import Base

struct LinkLoad: Hashable, Codable, Sendable {
  private(set) var isHigh = false
  private var frames: UInt64 = 0
  private var countedAt: Instant?

  private static let highRate: Double = 200

  mutating func note(_ count: UInt64?, at now: Instant) {
    guard let count else { return }
    if let countedAt {
      let seconds: Double = (now - countedAt) / .seconds(1)
      guard seconds >= 1 else { return }
      isHigh = Double(count) - Double(frames) > Self.highRate * seconds
    }
    frames = count
    countedAt = now
  }
}
