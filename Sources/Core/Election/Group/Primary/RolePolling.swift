// Clients wait from the moment of a promotion until a probe notices it. So the nodes ask often while one is likely:
// after any change of role, and for longer while the group has no primary or several.

import Base
import Heartbeats

/// The attempts of a group's role probes outside their schedule.
struct RolePolling: Hashable, Codable, Sendable {
  private var roles: [RoleRecord.Role] = []
  private var until: Instant?
  private var next: Instant?
  private var answeredAt: Instant?

  private static let pace: Duration = .milliseconds(40)
  /// Covers Patroni's and Sentinel's default of 30 s before they promote.
  private static let whileUnsettled: Duration = .seconds(60)
  private static let afterChange: Duration = .seconds(2)
  /// A server may refuse queries during its promotion. It logs each refusal, so fast polling stops after this time.
  private static let patience: Duration = .seconds(1)

  /// Waits for the next attempt outside the schedule.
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
