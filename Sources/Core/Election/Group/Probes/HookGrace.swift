// A hook that restarts the service must not make its own node unhealthy, or each new master would hand the group on.
// Docs/Design/Election.md#a-hook-that-restarts-the-service

import Base

/// The grace of one probe's failure, which began during a hook or just after it.
struct HookGrace: Hashable, Codable, Sendable {
  private let since: Instant
  /// The failures since the last hook has ended, and when the first of them came.
  private var failures: Int = 0
  private var countedFrom: Instant?

  static let longest: Duration = .seconds(15)

  /// Nil unless a hook explains a failure that began then.
  init?(since: Instant, _ hooks: HookWindow) {
    guard hooks.explains(since) else { return nil }
    self.since = since
  }

  mutating func noteFailure(at now: Instant, _ hooks: HookWindow) {
    if !isCounting(hooks) { (failures, countedFrom) = (0, hooks.isRunning ? nil : now) }
    if !hooks.isRunning { failures += 1 }
  }

  /// From when on a failure counts, as things stand.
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
