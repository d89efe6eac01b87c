// When a master prepends its AS path. Docs/Design/BGP.md#outbidding-a-dead-master

import Base

/// The time counts from the takeover and not from a session's start, since the predecessor's route ages meanwhile.
struct PathSchedule: Hashable, Codable, Sendable {
  let since: Instant
  /// Nil without `outbid: as-path`. A reload does not move it: a dead master's sessions keep their hold time.
  private(set) var plainUntil: Instant?

  init(since: Instant) { self.since = since }

  /// Follows the configuration, and waits until the path is to be prepended.
  mutating func review(_ pass: inout Pass) -> Wait {
    plainUntil = pass.context.prependDelay.map { plainUntil ?? since + $0 }
    return plainUntil == nil ? .pending : pass.wait(for: .plainPath, until: plainUntil)
  }
}
