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

  /// Whether to ask now.
  ///
  /// - Parameter isFalling: Whether failures are being counted, which must take as long as `fall` says.
  mutating func isDue(
    _ new: [RoleRecord.Role],
    isAnswering: Bool,
    isFalling: Bool,
    _ context: Context,
    _ alarms: inout Alarms
  ) -> Bool {
    if isAnswering { answeredAt = context.now }
    if new != roles {
      let isSettled: Bool = new.count { $0 == .primary } == 1 || new.contains(.writer)
      (roles, until, next) = (new, context.now + (isSettled ? Self.afterChange : Self.whileUnsettled), nil)
    }
    guard let until, context.now < until, let answeredAt, context.now - answeredAt < Self.patience, !isFalling else {
      return false
    }
    if let next, alarms.wait(for: .rolePolling, until: next, context) { return false }
    next = context.now + Self.pace
    alarms.set(.rolePolling, at: context.now + Self.pace)
    return true
  }
}
