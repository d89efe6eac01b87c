// A group under a new configuration: the master keeps serving.

import Base
import Settings
import VRRP

extension Group {
  /// Applies new settings: addresses that are new are added, and ones that are gone removed, in place.
  mutating func reconfigure(
    _ new: GroupSettings,
    _ formerPositions: [Int?],
    _ names: [String],
    _ staying: Set<VirtualAddress>,
    _ host: HostFaults,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    let old = settings
    settings = new
    peers.rearrange(formerPositions, at: context.now)
    probes.reconfigure(new, peers: names)
    primary.configure(new)
    if !primary.isActive || old.virtualAddresses != new.virtualAddresses { primary.refusal.end(&outbox) }
    survey(host, &outbox)
    movePeers(&outbox) { former in formerPositions.firstIndex(of: former) }
    if old.virtualAddresses != new.virtualAddresses || old.name != new.name {
      delivery.abandonDrain(of: id, settings, sparing: staying, at: context.now, &operations, &outbox)
      delivery.rideThrough.abandon(old, &outbox)
      changeAddresses(from: old, staying, &outbox)
    }
    if delivery.reconfigure(id, from: old, to: new, at: context.now, &operations, &outbox) { announceAnew(context) }
    if ElectionProtocol.differs(old, new) { changeProtocol(host, context, &outbox) }
    // The master keeps serving, and needs a majority once all voters know that they are asked.
    if old.safety != new.safety { voting.activation = .incomplete }
    if hooks.reconfigure(from: old, to: new) { notifyOutdatedHook(&outbox) }
    // The causes of pauses may be gone.
    if new != old, publicState == .fault { addresses.forgetKernelRefusal() }
    if new.hooks[.beforePromote] != old.hooks[.beforePromote] {
      promotion.permits.forgetRefusals()
      outbox.isDirty = true
    }
  }

  /// Goes on under another name. Operations begun under the old name are not awaited: their end would be reported to a
  /// group that is gone.
  ///
  /// - Parameters:
  ///   - isCopy: Whether the group goes on besides, and this is a part of it.
  ///   - term: The highest term known of a group of the new name, which there may have been before.
  mutating func rename(to new: GroupSettings, isCopy: Bool, term: UInt64, _ outbox: inout Outbox) {
    if isCopy {
      handovers.disownRequest()
      hooks.disown()
    } else {
      handovers.answer(.refused("the configuration has changed, and the group was renamed"), &outbox)
      abandonMove()
    }
    delivery.rename(from: id, isCopy: isCopy, &outbox)
    (handovers.current, promotion.permits) = (nil, Permits())
    voting.releaseArbiter()
    state.forgetPlannedRelease()
    cancelUnneededHooks(&outbox)
    // If the addresses differ, the peers' reports are about another group.
    if !settings.hasSameAddresses(as: new) { peers.reset() }
    id = WireID(name: new.name)
    primary.outdate()
    if isMaster { keeping.lastTerm = 0 }
    resumption.stored = nil
    if let lasting = handovers.lasting { outbox.effects.append(.keepHandover(group: id, lasting)) }
    addresses.departing = [:]
    state.updateHolding { $0.repairs.underWay = [:] }
    terms.hear(term, ofMaster: true)
    _ = isMaster ? term > terms.current && terms.raise(above: term) : terms.catchUp()
    keepTerm(&outbox)
  }

  /// Ends the group, which is not configured any more.
  ///
  /// - Returns: The operation that removes its addresses.
  mutating func dissolve(sparing staying: Set<VirtualAddress>, _ context: Context, _ outbox: inout Outbox) -> UInt64 {
    handovers.answer(.refused("the configuration has changed, and the group was removed"), &outbox)
    delivery.abandonDrain(of: id, settings, sparing: staying, at: context.now, &operations, &outbox)
    delivery.rideThrough.abandon(settings, &outbox)
    primary.refusal.end(&outbox)
    let operation: UInt64 = withdraw(settings.virtualAddresses.filter { !staying.contains($0) }, &outbox)
    election.stop(settings, at: context.now, &outbox)
    (handovers.current, promotion.permits) = (nil, Permits())
    state.forgetPlannedRelease()
    cancelUnneededHooks(&outbox)
    reason = .ineligible(.notParticipating)
    notifyHook(of: .fault, &outbox)
    return operation
  }

  /// Updates the nodes' positions. A handover with a removed node fails.
  private mutating func movePeers(_ outbox: inout Outbox, to position: (Int) -> Int?) {
    if let handover, position(handover.peer) == nil { abandonMove() }
    if case .releasing(let operation, .handOver(let peer, let cause), let retryAt) = phase {
      let next: Mastership.AfterRelease =
        position(peer).map { .handOver(to: $0, cause: cause) } ?? .backup(.noMaster, hasYielded: false)
      state.enter(.releasing(operation: operation, next: next, retryAt: retryAt))
      // The operation that is under way would keep the addresses.
      if delivery.keepsAddresses, position(peer) == nil { release(next: next, &outbox) }
    }
    handovers.movePeers(to: position, &outbox)
    voting.movePeers(to: position)
  }

  /// Follows a configuration with another protocol, or other settings of it.
  private mutating func changeProtocol(_ host: HostFaults, _ context: Context, _ outbox: inout Outbox) {
    let former: ElectionProtocol = election
    election = ElectionProtocol(settings, observed: former.observed)
    election.updateVRRP { [id, needsLease] in
      $0.fault = host.routerFaults[id]
      if needsLease { $0.router.becomeMaster(at: context.now) }
    }
    if case (.vrrp, .vrrp) = (former, election) { return }
    // The other masters that anycast leaves behind are no split brain.
    if case .anycast = former { state.updateMastership { ($0.hasRival, $0.hasMetRival) = (true, true) } }
    if case .native(var native) = former { native.stopPinging(id, &outbox) }
    handovers.answer(.refused("the configuration has changed, and the group has another protocol"), &outbox)
    abandonMove()
  }

  private mutating func changeAddresses(
    from old: GroupSettings,
    _ staying: Set<VirtualAddress>,
    _ outbox: inout Outbox
  ) {
    let (wanted, former) = (Set(settings.virtualAddresses), Set(old.virtualAddresses))
    let gone = old.virtualAddresses.filter { !wanted.contains($0) && !staying.contains($0) }
    if !gone.isEmpty {
      let operation: UInt64 = withdraw(gone, &outbox)
      if isMaster { addresses.departing[operation] = gone.map(\.address) }
    }
    if case .initial(let until, .some) = state { clean(until: until, &outbox) }
    switch phase {
    case .acquiring: state.enter(.acquiring(operation: acquire(&outbox)))
    case .holding(let holding):
      state.updateHolding { $0.repairs.missing.formIntersection(wanted) }
      // An answer that was on its way to the old name is asked for again.
      let missing = old.name == settings.name ? [] : holding.repairs.missing
      let added = servable.filter { !former.contains($0) || missing.contains($0) }
      if !added.isEmpty { add(added, &outbox) }
    case .releasing(_, let next, _): release(next: next, &outbox)
    case nil: break
    }
  }
}
