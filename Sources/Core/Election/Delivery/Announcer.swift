// The BGP routes of one group on this node. A route is announced only while its VIP answers, and withdrawn before it
// stops.
//
// Routes go by address, like the gate, so a VIP that a reload moves to another group on this host keeps its route.

import Base
import Settings

/// What the speaker was told of a group.
struct Announcer: Hashable, Codable, Sendable {
  private(set) var addresses: [VirtualAddress] = []
  private var term: UInt64?
  private var isOutdated: Bool = false

  /// Has exactly these of the group's addresses announced.
  mutating func announce(
    _ wanted: [VirtualAddress],
    term: UInt64?,
    of group: WireID,
    _ settings: GroupSettings,
    _ outbox: inout Outbox
  ) {
    guard wanted != addresses || term != self.term || isOutdated else { return }
    // A VIP that has left the group was withdrawn by the reload, or belongs to another group.
    let unwanted = Set<VirtualAddress>(addresses).subtracting(wanted)
    withdraw(settings.virtualAddresses.filter(unwanted.contains), settings, &outbox)
    if !wanted.isEmpty { outbox.effects.append(.announceRoutes(group: group, wanted, term: term)) }
    (addresses, self.term, isOutdated) = (wanted, term, false)
  }

  /// Withdraws routes, also those that another group has announced and left to this one.
  mutating func withdraw(_ some: [VirtualAddress], _ settings: GroupSettings, _ outbox: inout Outbox) {
    guard !some.isEmpty, settings.delivery.bgp != nil || !addresses.isEmpty else { return }
    addresses.removeAll(where: Set(some).contains)
    outbox.effects.append(.withdrawRoutes(some))
  }

  /// Has the routes announced once more, since the speaker may have others.
  mutating func outdate() { isOutdated = !addresses.isEmpty }

  /// Withdraws the routes of VIPs that a reload has left in no group with `bgp`.
  static func withdraw(from former: [GroupSettings], notIn present: [GroupSettings], _ outbox: inout Outbox) {
    let routed = Set<VirtualAddress>(present.filter { $0.delivery.bgp != nil }.flatMap(\.virtualAddresses))
    let gone: [VirtualAddress] = former.filter { $0.delivery.bgp != nil }.flatMap(\.virtualAddresses).filter {
      !routed.contains($0)
    }
    if !gone.isEmpty { outbox.effects.append(.withdrawRoutes(gone)) }
  }
}
