// After a database is promoted, clients wait until a probe notices. So the role probes run more often while a promotion
// is likely: after any change of role, and for longer while the group has no primary or several.

import Base
import Heartbeats

/// Schedules the extra, fast attempts of a group's role probes.
struct RolePolling: Hashable, Codable, Sendable {
  private var roles: [RoleRecord.Role] = []
  private var until: Instant?
  private var next: Instant?
  private var answeredAt: Instant?

  private static let pace: Duration = .milliseconds(40)
  /// How long fast polling lasts while there is no primary or several. Patroni and Sentinel promote after 30 s by
  /// default.
  private static let whileUnsettled: Duration = .seconds(60)
  private static let afterChange: Duration = .seconds(2)
  /// How long fast polling goes on without an answer. A server may refuse queries during its promotion, and logs each
  /// refusal.
  private static let patience: Duration = .seconds(1)

  /// Returns `.over` when the role probes are due for an extra attempt.
  ///
  /// - Parameter isFalling: Whether failures are being counted, which must take as long as `fall` says.
  mutating func review(_ new: [RoleRecord.Role], isAnswering: Bool, isFalling: Bool, _ pass: inout Pass) -> Wait {
    if isAnswering { answeredAt = pass.now }
    if new != roles {
      let isSettled: Bool = new.count { $0 == .primary } == 1 || new.contains(.writer)
      (roles, until, next) = (new, pass.now + (isSettled ? Self.afterChange : Self.whileUnsettled), nil)
    }
    guard let until, pass.now < until, let answeredAt, pass.now - answeredAt < Self.patience, !isFalling else {
      return .pending
    }
    if pass.wait(for: .rolePolling, until: next) == .pending { return .pending }
    next = pass.now + Self.pace
    pass.alarms.set(.rolePolling, at: pass.now + Self.pace)
    return .over
  }
}
