// A group under a new configuration: the master keeps serving.

import Base
import Settings
import VRRP

extension Group {
  /// Applies reloaded settings. New VIPs are added and dropped VIPs are removed without a change of master.
  mutating func reconfigure(
    _ new: GroupSettings,
    formerPositions: [Int?],
    peers names: [String],
    sparing staying: Set<VirtualAddress>,
    _ host: HostFaults,
    _ pass: inout Pass
  ) {
    let old = settings
    settings = new
    peers.rearrange(formerPositions, at: pass.now)
    probes.reconfigure(new, peers: names)
    primary.configure(new)
    if !primary.isActive || old.virtualAddresses != new.virtualAddresses { primary.refusal.end(&pass) }
    survey(host, &pass)
    movePeers(&pass) { former in formerPositions.firstIndex(of: former) }
    if old.virtualAddresses != new.virtualAddresses || old.name != new.name {
      delivery.abandonDrain(of: id, settings, sparing: staying, &pass)
      abandonRideThrough(old, &pass)
      changeAddresses(from: old, staying, &pass)
    }
    delivery.reconfigure(id, from: old, to: new, &pass)
    if DeliveryState.needsAnnouncing(from: old.delivery, to: new.delivery) { announceAnew(pass.context) }
    if ElectionProtocol.differs(old, new) { changeProtocol(host, &pass) }
    // After a change of `safety` the master keeps serving, and needs a majority only once all nodes report that they
    // vote.
    if old.safety != new.safety { voting.activation = .incomplete }
    if hooks.reconfigure(from: old, to: new) { notifyOutdatedHook(&pass) }
    // The new settings may have fixed what the kernel refused, so the backoff is cleared.
    if new != old, publicState == .fault { addresses.forgetKernelRefusal() }
    if new.hooks[.beforePromote] != old.hooks[.beforePromote] {
      promotion.permits.forgetRefusals()
      pass.tellPeers()
    }
  }

  /// Renames the group. Operations begun under the old name are no longer awaited, since their results would be
  /// addressed to a group that is gone.
  ///
  /// - Parameters:
  ///   - isCopy: Whether this group was split off from another, which continues to exist.
  ///   - term: The highest known term of any earlier group with the new name.
  mutating func rename(to new: GroupSettings, isCopy: Bool, term: UInt64, _ pass: inout Pass) {
    if isCopy {
      handovers.disownRequest()
      hooks.disown()
    } else {
      handovers.answer(.refused("the configuration has changed, and the group was renamed"), &pass)
      abandonMove()
    }
    delivery.rename(from: id, isCopy: isCopy, &pass)
    (handovers.current, promotion.permits) = (nil, Permits())
    voting.releaseArbiter()
    state.forgetPlannedRelease()
    cancelUnneededHooks(&pass)
    // If the addresses differ, the peers' reports are about another group.
    if !settings.hasSameAddresses(as: new) { peers.reset() }
    id = WireID(name: new.name)
    primary.outdate()
    ownership.stored = OwnerRecord()
    if !probes.shared.names.isEmpty { pass.emit(.keepSharedFailures(group: id, probes.shared.names)) }
    addresses.departing = [:]
    state.updateHolding { $0.repairs.underWay = [:] }
    terms.hear(term, ofMaster: true)
    _ = isMaster ? term > terms.current && terms.raise(above: term) : terms.catchUp()
    keepTerm(&pass)
  }

  /// Shuts down a group that a reload has removed from the configuration.
  ///
  /// - Returns: The number of the operation that removes its VIPs.
  mutating func dissolve(sparing staying: Set<VirtualAddress>, _ pass: inout Pass) -> UInt64 {
    handovers.answer(.refused("the configuration has changed, and the group was removed"), &pass)
    delivery.abandonDrain(of: id, settings, sparing: staying, &pass)
    abandonRideThrough(settings, &pass)
    primary.refusal.end(&pass)
    let operation: UInt64 = withdraw(settings.virtualAddresses.filter { !staying.contains($0) }, &pass)
    election.stop(settings, &pass)
    (handovers.current, promotion.permits) = (nil, Permits())
    state.forgetPlannedRelease()
    cancelUnneededHooks(&pass)
    reason = .ineligible(.notParticipating)
    hooks.notify(of: .fault, term: terms.current, reason: reason, probes: probes.health.summary, settings, &pass)
    return operation
  }

  /// Updates the stored node indices after a reload. A handover with a removed node fails.
  private mutating func movePeers(_ pass: inout Pass, to position: (Int) -> Int?) {
    if let handover, position(handover.peer) == nil { abandonMove() }
    if case .releasing(let operation, .handOver(let peer, let cause), let retryAt) = phase {
      let next: Mastership.AfterRelease =
        position(peer).map { .handOver(to: $0, cause: cause) } ?? .backup(.noMaster, hasYielded: false)
      state.enter(.releasing(operation: operation, next: next, retryAt: retryAt))
      // The successor is gone, and the pending drain would keep the VIPs, so they are removed instead.
      if delivery.keepsAddresses, position(peer) == nil { release(next: next, &pass) }
    }
    handovers.movePeers(to: position, &pass)
    voting.movePeers(to: position)
  }

  /// Switches to another election protocol, or to new settings of the same one, after a reload.
  private mutating func changeProtocol(_ host: HostFaults, _ pass: inout Pass) {
    let former: ElectionProtocol = election
    election = ElectionProtocol(settings, observed: former.observed)
    election.updateVRRP { [id, needsLease] in
      $0.fault = host.routerFaults[id]
      if needsLease { $0.router.becomeMaster(at: pass.now) }
    }
    if case (.vrrp, .vrrp) = (former, election) { return }
    // After a switch from anycast, several masters are expected, so they are not logged as a split brain.
    if case .anycast = former { state.updateMastership { $0.meetRival(at: pass.now) } }
    if case .native(var native) = former { native.stopPinging(id, &pass) }
    handovers.answer(.refused("the configuration has changed, and the group has another protocol"), &pass)
    abandonMove()
  }

  private mutating func changeAddresses(from old: GroupSettings, _ staying: Set<VirtualAddress>, _ pass: inout Pass) {
    let (wanted, former) = (Set(settings.virtualAddresses), Set(old.virtualAddresses))
    let gone = old.virtualAddresses.filter { !wanted.contains($0) && !staying.contains($0) }
    if !gone.isEmpty {
      let operation: UInt64 = withdraw(gone, &pass)
      if isMaster { addresses.departing[operation] = gone.map(\.address) }
    }
    if case .initial(let until, .some) = state { clean(until: until, &pass) }
    switch phase {
    case .acquiring: state.enter(.acquiring(operation: acquire(&pass)))
    case .holding(let holding):
      state.updateHolding { $0.repairs.missing.formIntersection(wanted) }
      // After a rename, missing VIPs are added again, since the pending result is addressed to the old name.
      let missing = old.name == settings.name ? [] : holding.repairs.missing
      let added = servable.filter { !former.contains($0) || missing.contains($0) }
      if !added.isEmpty { add(added, &pass) }
    case .releasing(_, let next, _): release(next: next, &pass)
    case nil: break
    }
  }
}
