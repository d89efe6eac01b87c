// A unit's `TimeoutStopSec` cannot know the configured drain times, so a stopping agent asks systemd for more time.

import Base
import NIOCore
import Settings
import System

/// Keeps the service manager from killing an agent that drains. Used on the heartbeat loop only.
struct StopTimeout: Sendable {
  let manager: ServiceManager
  let driver: NIOLoopBound<NodeDriver>

  /// The time allowed for a stop without a drain: for the handover, the resets and the hooks.
  private static let margin: Duration = .seconds(10)

  /// To be called when the stop has begun.
  func begin() {
    let longest: Duration? = driver.value.settings.ownGroups.compactMap(\.delivery.drainOrOverlap).max()
    guard manager.isThere, longest != nil || !driver.value.draining.isEmpty else { return }
    extend(to: BootClock.now + (longest ?? .zero))
  }

  private func extend(to deadline: Instant) {
    manager.extendTimeout(max(deadline - BootClock.now, .zero) + Self.margin)
    follow(deadline)
  }

  /// Checks every second whether the stop deadline has moved, as it does when a drain starts late or restarts.
  private func follow(_ granted: Instant) {
    driver.eventLoop.scheduleTask(in: .seconds(1)) {
      guard let deadline = driver.value.stopDeadline else { return }
      if deadline > granted { extend(to: deadline) } else { follow(granted) }
    }
  }
}
