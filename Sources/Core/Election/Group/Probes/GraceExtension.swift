// A failure that outlasts a hook's grace changes the group's state, which runs the next hook, which restarts the service
// again. Each round of that cycle doubles the grace, so it ends however the hooks and nodes are arranged.
// Docs/Design/Election.md#a-hook-that-restarts-the-service

import Base
import Health
import Settings

/// The longer grace period of a node on which the usual one has proved too short.
struct GraceExtension: Hashable, Codable, Sendable {
  /// The extension that one failure has got. Its length is zero if the node had none then.
  struct Grant: Hashable, Codable, Sendable {
    fileprivate let since: Instant
    fileprivate let length: Duration

    var end: Instant? { length > .zero ? since + length : nil }
  }

  private var length: Duration = .zero
  private var lastOverrun: Instant?
  private var memory: Duration = .zero

  private static let shortest: Duration = HookGrace.longest * 2
  private static let longest: Duration = .seconds(600)

  /// The memory must outlast all that can delay a failback, or each failback would begin the cycle anew.
  mutating func reconfigure(_ settings: GroupSettings) {
    let holdDown: Duration = settings.probes.compactMap { $0.holdDown?.longest }.max() ?? .zero
    memory = Duration.seconds(3600) + settings.preemptDelay + holdDown
  }

  func time(at now: Instant) -> Duration { lastOverrun.map { now < $0 + memory } == true ? length : .zero }

  func grant(since: Instant) -> Grant { Grant(since: since, length: time(at: since)) }

  /// Records that a failure has outlasted its grace. Several probes that fail for one restart double it only once.
  mutating func noteOverrun(of grant: Grant, at now: Instant) {
    length = min(max(time(at: now), grant.length * 2, Self.shortest), Self.longest)
    lastOverrun = now
  }
}
