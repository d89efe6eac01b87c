// The BGP routes of one group on this node. A route is announced only while its VIP answers, and withdrawn before it
// stops.
//
// Routes go by address, like the gate, so a VIP that a reload moves to another group on this host keeps its route.

import Base
import Settings

/// The routes of one group that the BGP speaker was last told to announce.
struct Announcer: Hashable, Codable, Sendable {
  private(set) var addresses: [VirtualAddress] = []
  private var term: UInt64?
  private var path: PathSchedule?
  private var isPrepended: Bool = false
  private var isOutdated: Bool = false

  /// Whether the routes are announced with an AS path that has yet to be prepended, so that a successor's path would be
  /// no shorter.
  var awaitsPrepending: Bool { !addresses.isEmpty && !isPrepended && path?.plainUntil != nil }

  /// Tells the BGP speaker to announce exactly the `wanted` VIPs of the group, and to withdraw its others.
  mutating func announce(
    _ wanted: [VirtualAddress],
    term: UInt64?,
    of group: WireID,
    _ settings: GroupSettings,
    _ pass: inout Pass
  ) {
    let isChanged: Bool = wanted != addresses || term != self.term
    // With a new term or VIP, the routers may still have another node's route.
    if isChanged, term != self.term || !Set(wanted).isSubset(of: addresses) {
      path = term == nil ? nil : PathSchedule(since: pass.now)
    }
    let prepends: Bool = path?.review(&pass) == .over
    guard isChanged || prepends != isPrepended || isOutdated else { return }
    // A VIP that has left the group was withdrawn by the reload, or belongs to another group.
    let unwanted = Set<VirtualAddress>(addresses).subtracting(wanted)
    withdraw(settings.virtualAddresses.filter(unwanted.contains), settings, &pass)
    if !wanted.isEmpty {
      pass.emit(.announceRoutes(group: group, wanted, term: term, isPrepended: prepends))
    }
    (addresses, self.term, isPrepended, isOutdated) = (wanted, term, prepends, false)
  }

  /// Prepends the AS path early, so that all routers have the successor's route before this node's is withdrawn.
  mutating func yieldToSuccessor(in group: WireID, _ pass: inout Pass) {
    guard awaitsPrepending else { return }
    isPrepended = true
    pass.emit(.announceRoutes(group: group, addresses, term: term, isPrepended: true))
  }

  /// Withdraws the routes of these VIPs, even if another group announced them before a reload moved them to this one.
  mutating func withdraw(_ some: [VirtualAddress], _ settings: GroupSettings, _ pass: inout Pass) {
    guard !some.isEmpty, settings.delivery.bgp != nil || !addresses.isEmpty else { return }
    addresses.removeAll(where: Set(some).contains)
    pass.emit(.withdrawRoutes(some))
  }

  /// Makes the next `announce` send the routes again even if unchanged, since the speaker's copy may differ.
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
