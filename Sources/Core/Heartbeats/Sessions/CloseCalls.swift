// How close this node came to declaring a live peer dead: an early warning of spurious failovers.

import Base

/// A silence that ended before it counted as death.
package struct CloseCall: Hashable, Codable, Sendable {
  package let silence: Duration
  /// When the peer would have been given up.
  package let detectionTime: Duration

  /// The silence as a share of the detection time: 1 would have been a false alarm.
  package var share: Double { silence / detectionTime }
  /// Whether it is worth an event: one lost heartbeat is not, for the first question is answered at once then.
  package var isNear: Bool { share >= 0.95 }
}

/// The suspicions of a peer that were wrong, because it answered.
package struct CloseCalls: Hashable, Codable, Sendable {
  package private(set) var count: UInt64 = 0
  package private(set) var latest = CloseCall(silence: .zero, detectionTime: .zero)
  /// The worst of the present window, and of the one before.
  private var worst = 0.0
  private var former = 0.0
  private var windowBegan: Instant?

  /// Reports give the worst value of the last one to two windows.
  package static let window: Duration = .seconds(300)

  /// Takes note of an answer after a suspicion.
  mutating func note(_ call: CloseCall, at now: Instant) {
    (count, latest) = (count + 1, call)
    let share = call.share
    if let began = windowBegan, now - began < Self.window {
      worst = max(worst, share)
    } else {
      (former, worst, windowBegan) = (longest(at: now), share, now)
    }
  }

  /// The longest silence of late that ended with an answer, as a share of the detection time; 0 when there was none.
  package func longest(at now: Instant) -> Double {
    guard let windowBegan, now - windowBegan < Self.window * 2 else { return 0 }
    return now - windowBegan < Self.window ? max(worst, former) : worst
  }
}
