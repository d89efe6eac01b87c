// systemd tells only the main process that its watchdog has fired, by aborting it. It then ignores further feeds, and
// kills the rest of the service later. So the agent has to conclude from its own feeds why its guardian has died.

import Base

/// When the service manager's watchdog was fed.
package struct WatchdogFeeds: Sendable {
  private let timeout: Duration
  private var last: Instant
  /// When a feed last came so late that the watchdog may have fired first.
  private var lastLate: Instant?

  /// - Parameter now: The start of the agent, for which its guardian has fed the watchdog.
  package init(timeout: Duration, at now: Instant) {
    self.timeout = timeout
    last = now
  }

  package mutating func note(at now: Instant) {
    if isOverdue(at: now) { lastLate = now }
    last = now
  }

  /// Whether the watchdog may be what has just killed the guardian. An agent that wakes may feed it before it notices
  /// that death, and the guardian may be slow to die, so a late feed counts for one more timeout.
  package func mayHaveFired(at now: Instant) -> Bool {
    isOverdue(at: now) || lastLate.map { now - $0 < timeout } ?? false
  }

  /// Feeds are due after half of the timeout. The margin is for an agent that began later than its guardian's feed.
  private func isOverdue(at now: Instant) -> Bool { now - last >= timeout * 3 / 4 }
}
