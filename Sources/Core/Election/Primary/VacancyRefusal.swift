// A client whose SYN is lost waits a second before it sends the next, which is longer than most promotions leave it without a primary. Its
// ARP cache still names the old master, so that host refuses the connection while the group has no master, and the client retries at its own pace.

import Base
import Settings

/// Whether this node refuses new connections to the VIPs that it has released.
struct VacancyRefusal: Hashable, Codable, Sendable {
  private var wasMaster = false
  private var refused: [VirtualAddress] = []

  /// ARP caches have forgotten this host by then.
  private static let limit: Duration = .seconds(60)

  mutating func review(isMaster: Bool, isSick: Bool, hasMaster: Bool, _ settings: GroupSettings, _ outbox: inout Outbox)
  {
    defer { wasMaster = isMaster }
    if isMaster || hasMaster {
      end(&outbox)
    } else if wasMaster, isSick, !settings.isRouted, settings.vrrp == nil {
      refused = settings.virtualAddresses
      outbox.effects.append(.refuseClients(refused, for: Self.limit))
    }
  }

  mutating func end(_ outbox: inout Outbox) {
    if !refused.isEmpty { outbox.effects.append(.refuseClients(refused, for: nil)) }
    refused = []
  }
}
