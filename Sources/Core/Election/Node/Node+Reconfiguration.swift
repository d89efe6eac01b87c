// A new configuration comes into force without a change of master: what has the same name goes on as it is.

import Base

extension Node {
  /// Applies new settings.
  mutating func reconfigure(_ new: Settings, under fingerprint: UInt64, _ turn: inout Turn) {
    let old = settings
    if !agreement.peers.isEmpty || !new.hasSameGroups(as: file) { assumeAssignments(at: turn.now) }
    file = new
    let result = assignment(at: turn.now)
    adopt(result.groups, under: fingerprint, &turn)
    reviewVoters()
    // Sessions and records go by a node's position, which may have changed.
    let formerPositions = new.nodes.map { node in old.nodes.firstIndex { $0.name == node.name } }
    for session in sessions { lastNumbers[session.id] = session.lastSent }
    sessions = new.peers.map { node in
      guard let former = formerPositions[node], let session = sessions.first(where: { $0.node == former }) else {
        return PeerSession(with: node, new, lastSent: lastNumbers[WireID(name: new.nodes[node].name)] ?? 0)
      }
      return session.moved(to: node, in: new)
    }
    if new.interval != old.interval, schedule.next != nil {
      intervals.change = IntervalChange(from: intervals.change, old.interval, to: new.interval, at: turn.now)
      schedule.next = turn.now
    }
    reconfigureGroups(from: old.groups, formerPositions, &turn)
    // Groups have other positions now, and all of them are reported anyway.
    turn.changed.removeAll()
    turn.outbox.journal(.reconfigured)
    note(result, &turn)
    updateAll(&turn) { _, _, outbox in outbox.isDirty = true }
  }

  /// Has the groups follow the settings in force.
  ///
  /// - Parameters:
  ///   - former: What has been in force until now.
  ///   - formerPositions: Where each node stood before; nil for a new one.
  mutating func reconfigureGroups(from former: [GroupSettings], _ formerPositions: [Int?], _ turn: inout Turn) {
    let context = context(at: turn.now)
    let origins = settings.origins(in: former)
    let staying = staying(origins, from: former)
    let continued = settings.names(of: former, origins: origins)
    let hasSameNodes = formerPositions.elementsEqual(groups.first?.peers.indices ?? 0..<0) { $0 == $1 }
    // One that has another name now goes on.
    let present = Set(origins)
    let gone = former.indices.filter { !present.contains($0) && index(of: groups[$0].id) == nil }.map { groups[$0] }
    arrangeGroups(by: origins, at: turn.now)
    for (index, origin) in origins.enumerated() {
      let new = settings.groups[index]
      guard let origin else {
        groups[index].survey(hindrances, &turn.outbox)
        groups[index].start(context, &turn.outbox)
        continue
      }
      if hasSameNodes, former[origin] == new { continue }
      if former[origin].name != new.name {
        let id = WireID(name: new.name)
        removed.keepTerm(of: groups[index])
        groups[index].rename(to: new, isCopy: continued[origin] != id, term: removed.term(of: id), &turn.outbox)
      }
      groups[index].reconfigure(
        new,
        formerPositions,
        settings.peers(in: new),
        staying,
        hindrances,
        context,
        &turn.outbox
      )
    }
    for group in gone { remove(group, staying, context, &turn.outbox) }
    removed.forget { [present = directory.groups] in present[$0] != nil }
    turn.outbox.pings.dismiss { [present = directory.groups] in present[$0] == nil }
    census = Census(&groups, on: settings.here)
  }

  /// Puts in each place the group that goes on there, or a new one. Those at the front that keep their places are not copied.
  private mutating func arrangeGroups(by origins: [Int?], at now: Instant) {
    let kept = origins.indices.first { origins[$0] != $0 } ?? origins.count
    let others = origins.indices[kept...].map { index in
      if let origin = origins[index] { return groups[origin] }
      let new = settings.groups[index]
      let term = removed.term(of: WireID(name: new.name))
      return Group(settings: new, nodes: settings.nodes.count, peers: settings.peers(in: new), term: term, at: now)
    }
    groups.replaceSubrange(kept..., with: others)
  }

  /// The addresses of changed groups that are held here, by the new configuration: one that comes from another group stays where it is.
  private func staying(_ origins: [Int?], from former: [GroupSettings]) -> Set<VirtualAddress> {
    var staying: Set<VirtualAddress> = []
    for case (let index, let origin?) in origins.enumerated() {
      let (name, addresses) = (settings.groups[index].name, settings.groups[index].virtualAddresses)
      guard name != former[origin].name || addresses != former[origin].virtualAddresses else { continue }
      if groups[origin].needsLease { staying.formUnion(addresses) }
    }
    return staying
  }

  private mutating func remove(
    _ group: consuming Group,
    _ staying: Set<VirtualAddress>,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    group.answer(.refused("the configuration has changed, and the group is gone"), &outbox)
    let operation = group.nextOperation()
    let addresses = group.settings.virtualAddresses.filter { !staying.contains($0) }
    outbox.effects.append(.closeGate(addresses))
    outbox.effects.append(.removeAddresses(group: group.id, operation: operation, addresses))
    group.stopRouter(context, &outbox)
    group.notifyGone(&outbox)
    removed.add(group, removal: operation, context)
  }
}

extension Group {
  /// Applies new settings: addresses that are new are added, and ones that are gone removed, in place.
  fileprivate mutating func reconfigure(
    _ new: GroupSettings,
    _ formerPositions: [Int?],
    _ names: [String],
    _ staying: Set<VirtualAddress>,
    _ hindrances: Hindrances,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    let old = settings
    settings = new
    peers = formerPositions.map { $0.map { peers[$0] } ?? PeerRecord(joinedAt: context.now) }
    health.reconfigure(new.probes, rule: new.rule, peers: names)
    probeList = new.asksPeers ? new.probeList : nil
    survey(hindrances, &outbox)
    movePeers(&outbox) { former in formerPositions.firstIndex(of: former) }
    if old.virtualAddresses != new.virtualAddresses || old.name != new.name {
      changeAddresses(from: old, staying, &outbox)
    }
    if old.announcement != new.announcement { announceAnew(context) }
    if old.vrrp != new.vrrp { changeProtocol(context, &outbox) }
    // Who serves goes on, and needs a majority once all voters know that they are asked.
    if old.safety != new.safety { electorate = .incomplete }
    noteChange(from: old, &outbox)
    endPauses(after: old, &outbox)
  }

  /// Goes on under another name. What was under way under the old one is not waited for: its end would be reported to a group
  /// that is gone.
  ///
  /// - Parameters:
  ///   - isCopy: Whether the group goes on besides, and this is a part of it.
  ///   - term: The highest term known of a group of the new name, which there may have been before.
  fileprivate mutating func rename(to new: GroupSettings, isCopy: Bool, term: UInt64, _ outbox: inout Outbox) {
    if isCopy {
      (request, hooks.awaited) = (nil, [])
    } else {
      answer(.refused("the configuration has changed, and the group has another name"), &outbox)
      notifyIfPreparedInVain()
    }
    (handover, permits, arbiterVote) = (nil, Permits(), nil)
    forgetPlannedRelease()
    cancelUnneededHooks(&outbox)
    // What the others say of a group with other addresses is about another group.
    if settings.virtualAddresses != new.virtualAddresses {
      for node in peers.indices { peers[node] = PeerRecord() }
    }
    id = WireID(name: new.name)
    departing = [:]
    updateHolding { $0.repairs.underWay = [:] }
    terms.hear(term, ofMaster: true)
    _ = isMaster ? term > terms.current && terms.raise(above: term) : terms.catchUp()
    keepTerm(&outbox)
  }

  /// Follows the nodes that are referred to by position; what concerns one that is gone has failed.
  private mutating func movePeers(_ outbox: inout Outbox, to position: (Int) -> Int?) {
    if let peer = handover?.peer {
      if let position = position(peer) {
        handover?.peer = position
      } else {
        notifyIfPreparedInVain()
        handover = nil
      }
    }
    if case .releasing(let operation, .handOver(let peer, let cause), let retryAt) = phase {
      let next =
        position(peer).map { Mastership.AfterRelease.handOver(to: $0, cause: cause) }
        ?? .backup(.noMaster, hasYielded: false)
      enter(.releasing(operation: operation, next: next, retryAt: retryAt))
    }
    if let target = request?.target {
      if let position = position(target) {
        request?.target = position
      } else {
        answer(.refused("the configuration has changed, and the wanted node is gone"), &outbox)
      }
    }
    past.master = past.master.flatMap(position)
    vote = vote.flatMap { vote in position(vote.node).map { Vote(node: $0, ends: vote.ends) } }
  }

  private mutating func changeAddresses(
    from old: GroupSettings,
    _ staying: Set<VirtualAddress>,
    _ outbox: inout Outbox
  ) {
    let (wanted, former) = (Set(settings.virtualAddresses), Set(old.virtualAddresses))
    let gone = old.virtualAddresses.filter { !wanted.contains($0) && !staying.contains($0) }
    if !gone.isEmpty {
      let operation = nextOperation()
      outbox.effects.append(.closeGate(gone))
      outbox.effects.append(.removeAddresses(group: id, operation: operation, gone))
      if isMaster { departing[operation] = gone.map(\.address) }
    }
    if case .initial(let until, .some) = state { clean(until: until, &outbox) }
    switch phase {
    case .acquiring: enter(.acquiring(operation: acquire(&outbox)))
    case .holding(let holding):
      updateHolding { $0.repairs.missing.formIntersection(wanted) }
      // An answer that was on its way to the old name is asked for again.
      let missing = old.name == settings.name ? [] : holding.repairs.missing
      let added = servable.filter { !former.contains($0) || missing.contains($0) }
      if !added.isEmpty { add(added, &outbox) }
    case .releasing(_, let next, _): release(next: next, &outbox)
    case nil: break
    }
  }
}
