// A unit's `TimeoutStopSec` cannot know the configured drains and hooks, so a stopping agent asks systemd for more time.

import Base
import NIOCore
import Settings
import System

/// Keeps the service manager from killing an agent that drains, or waits for a `before-` hook. Used on the heartbeat loop only.
struct StopTimeout: Sendable {
  let manager: ServiceManager
  let driver: NIOLoopBound<NodeDriver>

  /// The time allowed for the rest of a stop: for the handover, the resets and the files.
  static let margin: Duration = .seconds(10)

  /// To be called when the stop has begun.
  func begin() {
    let groups: [GroupSettings] = driver.value.settings.ownGroups
    let longest: Duration = groups.map { $0.hookTimeout + ($0.delivery.drainOrOverlap ?? .zero) }.max() ?? .zero
    guard manager.isThere, longest > .zero || !driver.value.draining.isEmpty else { return }
    extend(to: BootClock.now + longest)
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
