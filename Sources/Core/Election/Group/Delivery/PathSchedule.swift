// When a master prepends its AS path. Docs/Design/BGP.md, "Outbidding a dead master".

import Base

/// The time counts from the takeover and not from a session's start, since the predecessor's route ages meanwhile.
struct PathSchedule: Hashable, Codable, Sendable {
  let since: Instant
  /// Nil without `outbid: as-path`. A reload does not move it: a dead master's sessions keep their hold time.
  private(set) var plainUntil: Instant?

  init(since: Instant) { self.since = since }

  /// Follows the configuration. Whether the path is to be prepended now; if not, it waits for that.
  mutating func review(_ context: Context, _ alarms: inout Alarms) -> Bool {
    plainUntil = context.prependDelay.map { plainUntil ?? since + $0 }
    guard let plainUntil else { return false }
    return !alarms.wait(for: .plainPath, until: plainUntil, context)
  }
}
