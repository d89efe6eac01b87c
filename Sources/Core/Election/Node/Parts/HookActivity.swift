// The state and `before-` hooks of all groups on this node. Groups often share a service, so the hook of one may restart
// what another probes.

import Base

/// What has become of a hook's program.
package enum HookProgress: Hashable, Codable, Sendable {
  case began
  case succeeded
  /// It has exited with an error, or its time is up.
  case failed
}

/// Whether a hook may be restarting a service just now.
struct HookWindow: Hashable, Codable, Sendable {
  fileprivate var running: Int = 0
  /// When a hook last ended well, unless a later one of its group has failed.
  fileprivate(set) var lastSuccess: Instant?

  /// A service manager may return before the old process has gone, or the new one listens.
  static let aftermath: Duration = .seconds(3)

  var isRunning: Bool { running > 0 }

  /// Whether a hook may explain a failure that began at some time.
  func explains(_ failure: Instant) -> Bool { isRunning || lastSuccess.map { failure <= $0 + Self.aftermath } == true }
}

/// Follows the hooks.
struct HookActivity: Hashable, Codable, Sendable {
  private(set) var window = HookWindow()
  private var successes: [WireID: Instant] = [:]
  /// The groups that may be waiting for a hook's end.
  var waiting: Set<WireID> = []

  mutating func note(_ progress: HookProgress, of group: WireID, at now: Instant) {
    window.running = max(window.running + (progress == .began ? 1 : -1), 0)
    switch progress {
    case .began: break
    case .succeeded:
      if let last = window.lastSuccess, now - last > HookGrace.longest * 2 { successes = [:] }
      (successes[group], window.lastSuccess) = (now, now)
    case .failed: if successes.removeValue(forKey: group) != nil { window.lastSuccess = successes.values.max() }
    }
  }
}
