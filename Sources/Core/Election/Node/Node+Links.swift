// Passes changes of the host's links on to the groups that they concern.

import Base

extension Node {
  /// How long a host may be without addresses while they are reconfigured.
  package static let renumberingTime: Duration = .milliseconds(50)

  mutating func setLink(_ interface: String, isUp: Bool, _ turn: inout Turn) {
    guard isUp != links.hasCarrier(interface) else { return }
    turn.outbox.journal(.linkChanged(interface: interface, isUp: isUp))
    if !isUp { noteLinkLoss(at: turn.now) }
    if let watch = watches.index(of: interface) {
      watches.all[watch].setCarrier(isUp, at: turn.now)
      if isUp { watches.unproven.insert(interface) }
    }
    defer { passVerdictsOn(&turn) }
    let concerned: [Int] = groups(on: interface)
    let delay: Duration = concerned.isEmpty ? .zero : settings.carrierDelay
    let leaseEnds: Instant = lease.runningEnd ?? turn.now
    if links.setCarrier(of: interface, isUp: isUp, delay: delay, leaseEnds: leaseEnds, at: turn.now) == .changed {
      update(concerned, &turn) { $0.setLink(interface, isUp: isUp, &$1) }
    } else {
      update(concerned, &turn)
    }
  }

  /// Records whether this host has a usable node address, and on which interfaces its node addresses are.
  mutating func setReach(_ isThere: Bool, through interfaces: Set<String>, _ turn: inout Turn) {
    if !isThere { noteLinkLoss(at: turn.now) }
    let grace: Duration? = sessions.contains(where: \.isAlive) ? max(settings.interval, Self.renumberingTime) : nil
    links.setReach(isThere, through: interfaces, grace: grace, leaseEnds: lease.runningEnd ?? turn.now, at: turn.now)
    updateAll(&turn)
  }

  /// Records which VIPs this host cannot have.
  mutating func setAddressFaults(_ faults: [VirtualAddress: AddressFault], _ turn: inout Turn) {
    links.faults.addressFaults = faults
    let all: HostFaults = links.faults
    let context: Context = context(at: turn.now)
    let changed: [Int] = groups.indices.filter { index in
      groups[index].withPass(context, &turn.outbox) { $0.setFaults(all, &$1) } == .changed
    }
    update(changed, &turn)
  }

  /// Records for which groups this host cannot speak VRRP.
  mutating func setRouterFaults(_ faults: [WireID: String], _ turn: inout Turn) {
    links.faults.routerFaults = faults
    let changed: [Int] = groups.indices.filter { groups[$0].election.fault != faults[groups[$0].id] }
    update(changed, &turn) { group, pass in group.setRouterFault(faults[group.id], at: pass.now) }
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
    // Before the node has started, evaluating the groups would make them decide too early.
    guard schedule.next != nil else { return }
    update(groups.indices.filter { settings.groups[$0].delivery.isRouted }, &turn) { $1.tellPeers() }
  }

  /// Makes the loss of a carrier or of the node's own addresses take effect once its grace period has expired.
  mutating func dropFadedLinks(_ turn: inout Turn) {
    if links.expireAddressGrace(at: turn.now) == .changed { updateAll(&turn) }
    while let interface = links.takeLostLink(at: turn.now) {
      update(groups(on: interface), &turn) { $0.setLink(interface, isUp: false, &$1) }
    }
  }

  func groups(on interface: String) -> [Int] {
    groups.indices.filter { settings.groups[$0].watchedInterfaces.contains(interface) }
  }
}
