// Groups often share a service, so the hook of one may restart what another probes.

import Base

/// The start or the outcome of a hook's process.
package enum HookProgress: Hashable, Codable, Sendable {
  case began
  case succeeded
  /// The hook exited with an error or timed out.
  case failed
}

/// Whether a hook may be restarting a service just now.
struct HookWindow: Hashable, Codable, Sendable {
  var running: Int = 0
  /// The latest success of any group's hook. If that group's next hook fails, this falls back to the latest success of
  /// another group, or to nil.
  var lastSuccess: Instant?
  /// When a hook last ended, with whatever result.
  var lastEnd: Instant?

  /// How long after a hook a probe failure is still attributed to it. A service manager may return before the old
  /// process has gone, or before the new one listens.
  static let aftermath: Duration = .seconds(3)

  var isRunning: Bool { running > 0 }

  /// Whether a hook has run since the given time, or just before it, as `before-promote` does.
  func hasRun(since start: Instant) -> Bool { isRunning || lastEnd.map { start <= $0 + Self.aftermath } == true }

  /// Whether a hook has ended after a time that a probe has recorded.
  func hasEnded(after time: Duration) -> Bool { lastEnd.map { time.nanoseconds < $0.nanoseconds } ?? false }

  /// Whether a running or recent hook may have caused a probe failure that began at the given time.
  func explains(_ failure: Instant) -> Bool { isRunning || lastSuccess.map { failure <= $0 + Self.aftermath } == true }
}
