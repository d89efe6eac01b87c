// Tracks the state hooks and `before-` hooks of all groups on this node together. Groups often share a service, so one
// group's hook may restart the service that another group probes.

import Base

/// Tracks how many hooks are running, and when one last succeeded.
struct HookActivity: Hashable, Codable, Sendable {
  private(set) var window = HookWindow()
  private var successes: [WireID: Instant] = [:]
  /// The groups that may be waiting for a hook's end.
  var waiting: Set<WireID> = []

  mutating func note(_ progress: HookProgress, of group: WireID, at now: Instant) {
    window.running = max(window.running + (progress == .began ? 1 : -1), 0)
    if progress != .began { window.lastEnd = now }
    switch progress {
    case .began: break
    case .succeeded:
      if let last = window.lastSuccess, now - last > HookGrace.longest * 2 { successes = [:] }
      (successes[group], window.lastSuccess) = (now, now)
    case .failed: if successes.removeValue(forKey: group) != nil { window.lastSuccess = successes.values.max() }
    }
  }
}
