// Groups often share a service, so the hook of one may restart what another probes.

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
  var running: Int = 0
  /// When a hook last ended well, unless a later one of its group has failed.
  var lastSuccess: Instant?

  /// A service manager may return before the old process has gone, or the new one listens.
  static let aftermath: Duration = .seconds(3)

  var isRunning: Bool { running > 0 }

  /// Whether a hook may explain a failure that began at some time.
  func explains(_ failure: Instant) -> Bool { isRunning || lastSuccess.map { failure <= $0 + Self.aftermath } == true }
}
