// How close this node came to declaring a live peer dead: an early warning of spurious failovers.

import Base

/// A peer's silence that ended before the peer was declared dead.
package struct CloseCall: Hashable, Codable, Sendable {
  package let silence: Duration
  /// The length of silence after which the peer would have been declared dead.
  package let detectionTime: Duration

  /// The silence as a share of the detection time: 1 would have been a false alarm.
  package var share: Double { silence / detectionTime }
  /// Whether the silence came close enough to a false alarm to be logged. One lost heartbeat does not, because the peer
  /// then answers the first challenge at once.
  package var isNear: Bool { share >= 0.95 }
}

/// Statistics on the times that a peer was suspected of being dead and then answered.
package struct CloseCalls: Hashable, Codable, Sendable {
  package private(set) var count: UInt64 = 0
  package private(set) var latest = CloseCall(silence: .zero, detectionTime: .zero)
  /// The longest silence of the current window, as a share of the detection time. `former` is that of the previous
  /// window.
  private var worst = 0.0
  private var former = 0.0
  private var windowBegan: Instant?

  /// Reports give the worst value of the last one to two windows.
  package static let window: Duration = .seconds(300)

  /// Records that a suspect peer has answered.
  mutating func note(_ call: CloseCall, at now: Instant) {
    (count, latest) = (count + 1, call)
    let share = call.share
    if let began = windowBegan, now - began < Self.window {
      worst = max(worst, share)
    } else {
      (former, worst, windowBegan) = (longest(at: now), share, now)
    }
  }

  /// Returns the longest recent silence that ended with an answer, as a share of the detection time; 0 if there was
  /// none.
  package func longest(at now: Instant) -> Double {
    guard let windowBegan, now - windowBegan < Self.window * 2 else { return 0 }
    return now - windowBegan < Self.window ? max(worst, former) : worst
  }
}
