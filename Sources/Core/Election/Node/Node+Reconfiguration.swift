// Applies a new configuration without changing any master. Sessions and groups keep their state, matched by name.

import Base
import Heartbeats
import Settings

extension Node {
  mutating func reconfigure(_ new: ClusterSettings, under fingerprint: UInt64, _ turn: inout Turn) {
    let old = settings
    if !reconciliation.peers.isEmpty || !new.hasSameGroups(as: reconciliation.file) { assumeAssignments(at: turn.now) }
    reconciliation.file = new
    files.reload(fingerprint, peers: new.peerIDs)
    turn.outbox.effects.append(.keepFiles(files.history))
    let result = assignment(at: turn.now)
    adopt(result.groups, under: fingerprint, &turn)
    quorumState.reviewVoters(settingsIndex.members)
    // Sessions and records refer to nodes by index, and a reload may change the indices.
    let formerPositions = new.nodes.map { node in old.nodes.firstIndex { $0.name == node.name } }
    for session in sessions { removed.lastNumbers[session.id] = session.lastSent }
    sessions = new.peers.map { node in
      guard let former = formerPositions[node], let session = sessions.first(where: { $0.node == former }) else {
        return PeerSession(with: node, new, lastSent: removed.lastNumbers[WireID(name: new.nodes[node].name)] ?? 0)
      }
      return session.moved(to: node, in: new)
    }
    schedule.intervals.adaptive.excuseStalls(after: turn.now)
    if new.timing != old.timing || new.interval != old.interval, schedule.next != nil { schedule.next = turn.now }
    reconfigureGroups(from: old.groups, formerPositions, &turn)
    // The recorded group indices are stale after the reload, and all groups are reported below anyway.
    turn.changed.removeAll()
    turn.outbox.journal(.reconfigured)
    note(result, &turn)
    updateAll(&turn) { $1.tellPeers() }
  }

  /// Adds, renames, updates and removes groups to match the settings in effect.
  ///
  /// - Parameters:
  ///   - former: The previous group settings.
  ///   - formerPositions: Each node's previous index; nil for a new node.
  mutating func reconfigureGroups(from former: [GroupSettings], _ formerPositions: [Int?], _ turn: inout Turn) {
    let context = context(at: turn.now)
    Announcer.withdraw(from: former, notIn: settings.groups, &turn.outbox)
    let origins = settings.origins(in: former)
    let staying = staying(origins, from: former)
    let continued = settings.names(of: former, origins: origins)
    let hasSameNodes = formerPositions.elementsEqual(groups.first?.peers.indices ?? 0..<0) { $0 == $1 }
    // A renamed group is not removed.
    let present = Set(origins)
    let gone = former.indices.filter { !present.contains($0) && index(of: groups[$0].id) == nil }.map { groups[$0] }
    arrangeGroups(by: origins, at: turn.now)
    for (index, origin) in origins.enumerated() {
      let new = settings.groups[index]
      guard let origin else {
        groups[index].withPass(context, &turn.outbox) { [faults = links.faults] group, pass in
          group.survey(faults, &pass)
          group.start(&pass)
        }
        continue
      }
      if hasSameNodes, former[origin] == new { continue }
      if former[origin].name != new.name {
        let id = WireID(name: new.name)
        removed.keepTerm(of: groups[index])
        let term: UInt64 = removed.term(of: id)
        groups[index].withPass(context, &turn.outbox) {
          $0.rename(to: new, isCopy: continued[origin] != id, term: term, &$1)
        }
      }
      let (names, faults): ([String], HostFaults) = (settings.peers(in: new), links.faults)
      groups[index].withPass(context, &turn.outbox) {
        $0.reconfigure(new, formerPositions: formerPositions, peers: names, sparing: staying, faults, &$1)
      }
    }
    for var group in gone {
      let removal: UInt64 = group.withPass(context, &turn.outbox) { $0.dissolve(sparing: staying, &$1) }
      removed.add(group, removal: removal, context)
    }
    removed.forget { [present = settingsIndex.groups] in present[$0] != nil }
    turn.outbox.pings.dismiss { [present = settingsIndex.groups] in present[$0] == nil }
    counters = GroupCounters(&groups, on: settings.here)
    watches.arrange(for: settings, links, at: turn.now)
    passVerdictsOn(&turn)
  }

  /// Reorders `groups` to match the new settings, and creates the new groups. Leading groups that keep their indices
  /// are not copied.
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

  /// Returns the newly configured addresses of the changed groups that this node holds. These VIPs stay on the host,
  /// even if they come from another group.
  private func staying(_ origins: [Int?], from former: [GroupSettings]) -> Set<VirtualAddress> {
    var staying: Set<VirtualAddress> = []
    for case (let index, let origin?) in origins.enumerated() {
      let (name, addresses) = (settings.groups[index].name, settings.groups[index].virtualAddresses)
      guard name != former[origin].name || addresses != former[origin].virtualAddresses else { continue }
      if groups[origin].needsLease { staying.formUnion(addresses) }
    }
    return staying
  }
}
