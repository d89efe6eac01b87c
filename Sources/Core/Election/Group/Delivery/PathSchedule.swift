// When a master prepends its AS path. Docs/Design/BGP.md#outbidding-a-dead-master

import Base

/// Times the prepending of a master's AS path. The delay counts from the takeover and not from the start of a BGP
/// session, since the previous master's route ages meanwhile.
struct PathSchedule: Hashable, Codable, Sendable {
  let since: Instant
  /// Until when the AS path is not prepended; nil without `outbid: as-path`. A reload does not change the time, since a
  /// dead master's BGP sessions keep their hold time.
  private(set) var plainUntil: Instant?

  init(since: Instant) { self.since = since }

  /// Applies the current `outbid` setting, and returns `.over` once the AS path is to be prepended.
  mutating func review(_ pass: inout Pass) -> Wait {
    plainUntil = pass.context.prependDelay.map { plainUntil ?? since + $0 }
    return plainUntil == nil ? .pending : pass.wait(for: .plainPath, until: plainUntil)
  }
}
