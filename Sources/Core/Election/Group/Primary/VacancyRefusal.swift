// A client whose SYN is lost waits a second before it sends the next, which is longer than most promotions leave it
// without a primary. Its ARP cache still names the old master, so that host refuses the connection while the group has
// no master, and the client retries at its own pace.

import Base
import Settings

/// Whether this node refuses new connections to the VIPs that it has released.
struct VacancyRefusal: Hashable, Codable, Sendable {
  private var wasServing = false
  private var refused: [VirtualAddress] = []
  private var endsAt: Instant?

  /// How long connections are refused at most. The clients' ARP caches have forgotten this host by then.
  private static let limit: Duration = .seconds(60)
  /// How long refusing goes on after a new master is heard, since its gratuitous ARP reaches the clients later.
  private static let announcement: Duration = .milliseconds(250)

  mutating func review(
    isServing: Bool,
    isUnhealthy: Bool,
    hasMaster: Bool,
    _ settings: GroupSettings,
    _ pass: inout Pass
  ) {
    defer { wasServing = isServing }
    if isServing || pass.context.isLeaving { return end(&pass) }
    if wasServing, isUnhealthy, settings.supports(.announce), settings.vrrp == nil {
      (refused, endsAt) = (settings.virtualAddresses, nil)
      pass.emit(.refuseClients(refused, for: Self.limit))
    }
    if hasMaster, !refused.isEmpty { endsAt = endsAt ?? pass.now + Self.announcement }
    if let endsAt, pass.wait(for: .refusal, until: endsAt) == .over { end(&pass) }
  }

  mutating func end(_ pass: inout Pass) {
    if !refused.isEmpty { pass.emit(.refuseClients(refused, for: nil)) }
    (refused, endsAt) = ([], nil)
  }
}
