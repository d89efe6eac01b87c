// The carriers of interfaces. Some lose theirs for a moment, as when a switch port learns or a cable is moved, and an operator
// may have that pass without a change of masters.

import Base

extension Node {
  /// Takes a change of a carrier.
  mutating func setLink(_ interface: String, isUp: Bool, _ turn: inout Turn) {
    let isFading = fadingLinks[interface] != nil
    guard isUp == (isFading || hindrances.downLinks.contains(interface)) else { return }
    turn.outbox.journal(.linkChanged(interface: interface, isUp: isUp))
    let concerned = groups(on: interface)
    let end = grace(of: interface, until: turn.now + settings.carrierDelay, at: turn.now)
    fadingLinks[interface] = isUp || concerned.isEmpty || end <= turn.now ? nil : end
    if fadingLinks[interface] == nil {
      change(interface, of: concerned, isUp: isUp, &turn)
    } else {
      update(concerned, &turn)
    }
  }

  /// Takes whether this node's own addresses answer.
  mutating func setReach(_ isThere: Bool, through interfaces: Set<String>, _ turn: inout Turn) {
    let patience = sessions.contains(where: \.isAlive) ? max(settings.interval, Self.renumberingTime) : nil
    reach.set(isThere, through: interfaces, at: turn.now, grace: patience)
    for (interface, end) in fadingLinks { fadingLinks[interface] = grace(of: interface, until: end, at: turn.now) }
    updateAll(&turn)
  }

  /// Takes for which groups this host cannot speak VRRP.
  mutating func setRouterFaults(_ faults: [WireID: String], _ turn: inout Turn) {
    hindrances.routerFaults = faults
    let changed: [Int] = groups.indices.filter { groups[$0].routerFault != faults[groups[$0].id] }
    update(changed, &turn) { group, context, _ in group.setRouterFault(faults[group.id], at: context.now) }
  }

  /// How long a host may be without addresses while somebody sets them anew.
  package static let renumberingTime: Duration = .milliseconds(50)

  /// Takes for lost what has not come back in time.
  mutating func dropFadedLinks(_ turn: inout Turn) {
    if reach.settle(at: turn.now) { updateAll(&turn) }
    guard !fadingLinks.isEmpty else { return }
    let lost = fadingLinks.filter { $0.value <= turn.now }.keys.sorted()
    for interface in lost {
      fadingLinks[interface] = nil
      change(interface, of: groups(on: interface), isUp: false, &turn)
    }
  }

  /// Until when an interface may be without a carrier. The others do not hear a node that has lost its last way to them: what it
  /// holds they take when its lease has run out.
  private func grace(of interface: String, until end: Instant, at now: Instant) -> Instant {
    guard reach.since == nil, reach.interfaces.contains(interface) else { return end }
    return min(end, lease.isRunning ? lease.ends ?? now : now)
  }

  private func groups(on interface: String) -> [Int] {
    groups.indices.filter { settings.groups[$0].watchedInterfaces.contains(interface) }
  }

  private mutating func change(_ interface: String, of concerned: [Int], isUp: Bool, _ turn: inout Turn) {
    let now = turn.now
    if isUp { hindrances.downLinks.remove(interface) } else { hindrances.downLinks.insert(interface) }
    update(concerned, &turn) { group, _, outbox in group.setLink(interface, isUp: isUp, at: now, &outbox) }
  }
}
