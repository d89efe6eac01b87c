// A hook that restarts the service must not make its own node unhealthy, or each new master would hand the group on.
// Docs/Design/Election.md#a-hook-that-restarts-the-service

import Base

/// The grace period in which a probe's failure does not count, because the failure began during a hook or just after.
struct HookGrace: Hashable, Codable, Sendable {
  private let since: Instant
  /// The number of failures since the last hook ended. `countedFrom` is the time of the first.
  private var failures: Int = 0
  private var countedFrom: Instant?

  static let longest: Duration = .seconds(15)

  /// Returns nil unless a hook could have caused a failure that began at `since`.
  init?(since: Instant, _ hooks: HookWindow) {
    guard hooks.explains(since) else { return nil }
    self.since = since
  }

  mutating func noteFailure(at now: Instant, _ hooks: HookWindow) {
    if !isCounting(hooks) { (failures, countedFrom) = (0, hooks.isRunning ? nil : now) }
    if !hooks.isRunning { failures += 1 }
  }

  /// Returns when the grace period ends and the failure begins to count, given the hooks and failures so far.
  func end(fall: Int, _ hooks: HookWindow) -> Instant {
    guard hooks.explains(since) else { return since }
    guard isCounting(hooks), failures >= fall else { return since + Self.longest }
    return min(max(since, hooks.lastSuccess ?? since) + HookWindow.aftermath, since + Self.longest)
  }

  private func isCounting(_ hooks: HookWindow) -> Bool {
    guard !hooks.isRunning, let countedFrom else { return false }
    return hooks.lastSuccess.map { $0 <= countedFrom } ?? true
  }
}
