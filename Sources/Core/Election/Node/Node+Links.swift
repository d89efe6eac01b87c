// Passes changes of the host's links on to the groups that they concern.

import Base

extension Node {
  /// How long a host may be without addresses while they are reconfigured.
  package static let renumberingTime: Duration = .milliseconds(50)

  mutating func setLink(_ interface: String, isUp: Bool, _ turn: inout Turn) {
    guard isUp != links.hasCarrier(interface) else { return }
    turn.outbox.journal(.linkChanged(interface: interface, isUp: isUp))
    let concerned: [Int] = groups(on: interface)
    let delay: Duration = concerned.isEmpty ? .zero : settings.carrierDelay
    if links.setCarrier(of: interface, isUp: isUp, delay: delay, leaseEnds: lease.runningEnd ?? turn.now, at: turn.now)
    {
      update(concerned, &turn) { $0.setLink(interface, isUp: isUp, at: $1.now, &$2) }
    } else {
      update(concerned, &turn)
    }
  }

  /// Records whether this node's own addresses answer.
  mutating func setReach(_ isThere: Bool, through interfaces: Set<String>, _ turn: inout Turn) {
    let grace: Duration? = sessions.contains(where: \.isAlive) ? max(settings.interval, Self.renumberingTime) : nil
    links.setReach(isThere, through: interfaces, grace: grace, leaseEnds: lease.runningEnd ?? turn.now, at: turn.now)
    updateAll(&turn)
  }

  /// Records for which groups this host cannot speak VRRP.
  mutating func setRouterFaults(_ faults: [WireID: String], _ turn: inout Turn) {
    links.faults.routerFaults = faults
    let changed: [Int] = groups.indices.filter { groups[$0].election.fault != faults[groups[$0].id] }
    update(changed, &turn) { group, context, _ in group.setRouterFault(faults[group.id], at: context.now) }
  }

  /// Records this host's BGP sessions.
  mutating func setBGPSessions(
    _ families: Set<IPAddress.Family>,
    silent: Set<IPAddress.Family>,
    _ count: BGPSessionCount,
    _ turn: inout Turn
  ) {
    guard (families, silent, count) != (links.routedFamilies, links.silentFamilies, links.bgpSessionCount) else {
      return
    }
    (links.routedFamilies, links.silentFamilies, links.bgpSessionCount) = (families, silent, count)
    // Groups that have not started would conclude too early.
    guard schedule.next != nil else { return }
    update(groups.indices.filter { settings.groups[$0].delivery.isRouted }, &turn) { _, _, outbox in
      outbox.isDirty = true
    }
  }

  /// Marks links as down whose carrier has not returned in time.
  mutating func dropFadedLinks(_ turn: inout Turn) {
    if links.settleReach(at: turn.now) { updateAll(&turn) }
    while let interface = links.takeLostLink(at: turn.now) {
      update(groups(on: interface), &turn) { $0.setLink(interface, isUp: false, at: $1.now, &$2) }
    }
  }

  private func groups(on interface: String) -> [Int] {
    groups.indices.filter { settings.groups[$0].watchedInterfaces.contains(interface) }
  }
}
