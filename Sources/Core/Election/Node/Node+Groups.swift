// Drives a node's groups: builds the context that they share, applies changes to them, and evaluates their rules.

import Base
import Heartbeats
import Settings

extension Node {
  /// The most groups that one turn evaluates. A turn must be short, since a lease has only 0.75 intervals left when
  /// the next heartbeat is due.
  package static let mostPerTurn: Int = 250

  package func context(at now: Instant) -> Context {
    var peers = Array(repeating: PeerStatus.none, count: settings.nodes.count)
    var suspects: [Int] = []
    for session in sessions {
      peers[session.node] = PeerStatus(session)
      if session.isSuspect { suspects.append(session.node) }
    }
    return Context(
      now: now,
      members: settingsIndex.members,
      peers: peers,
      timing: timing,
      formerLeaseEnds: formerLeaseEnds,
      reachSince: links.reach.since,
      isCutOff: links.reach.isCutOff,
      ownInterfaces: links.reach.interfaces,
      fadingInterfaces: links.fadingInterfaces,
      unprovenLinks: watches.unproven,
      outdatedNodes: outdatedNodes,
      fingerprint: settingsIndex.fingerprint,
      startupDelay: settings.startupDelay,
      roundTrip: worstRoundTrip,
      speakingTime: speakingTime,
      pacing: settingsIndex.pacing,
      leaseEnds: lease.ends ?? now,
      isGated: settings.isGated,
      kernelTimeout: timing.kernelTimeout(forAddresses: settingsIndex.addressCount),
      isLeaving: isLeaving,
      isInMaintenance: maintenance.isOn,
      holdDownUntil: health.holdDownUntil,
      // Reconcile the peers' address assignments before any takeover.
      catchUpUntil: reconciliation.reviewAt.map { max($0, health.catchUpUntil ?? $0) } ?? health.catchUpUntil,
      wokeAt: health.lastAbsence?.until,
      contactUntil: sessions.compactMap(\.contactUntil).max(),
      quorum: quorum,
      pingsVIP: settings.pingsVIP && settings.isGated,
      suspects: suspects,
      hasHeardPeer: hasHeardPeer,
      isHurried: shutdown.isHurried,
      hardwareAddresses: links.hardwareAddresses,
      routedFamilies: links.routedFamilies,
      silentFamilies: links.silentFamilies,
      bgpSessionCount: links.bgpSessionCount,
      prependDelay: settings.bgp?.prependDelay,
      probedGroups: probedGroups,
      host: host,
      hooks: hooks.window,
      isDrilled: health.isDrilled(at: now)
    )
  }

  /// Reads a group without copying it. Returns nil if the group is not configured.
  package mutating func ask<Answer>(_ id: WireID, _ question: (Group) -> Answer) -> Answer? {
    guard let index = index(of: id) else { return nil }
    return groups.ask(index) { question($0) }
  }

  /// Whether this node holds a group in which no probe tests the service, while a hook runs or `master` has failed.
  package func awaitsHooks(in id: WireID) -> Bool {
    guard hooks.window.isRunning || host.failedHooks[id]?.hooks.contains(.master) == true, let index = index(of: id)
    else { return false }
    return groups[index].isHolding && !groups[index].health.testsService
  }

  /// Applies `change` to one group and evaluates the group's rules. A group that is no longer configured is ignored.
  mutating func update(_ id: WireID, _ turn: inout Turn, _ change: (inout Group, inout Pass) -> Void) {
    if let index = index(of: id) { update([index], &turn, change) }
  }

  /// Applies `change` to several groups and evaluates their rules. With hundreds of groups, most evaluations are
  /// postponed to later turns, so that heartbeats are sent and read in between.
  mutating func update(
    _ indices: some Sequence<Int>,
    _ turn: inout Turn,
    _ change: (inout Group, inout Pass) -> Void = { _, _ in }
  ) {
    let context: Context = context(at: turn.now)
    for (count, index) in indices.enumerated() {
      groups[index].withPass(context, &turn.outbox) { group, pass in
        change(&group, &pass)
        if count < Self.mostPerTurn { group.evaluate(&pass) } else { group.postpone(&pass) }
      }
      recount(index, &turn)
      if groups[index].probes.reprieves.awaitsHooks { hooks.waiting.insert(groups[index].id) }
      if turn.outbox.isDirty {
        turn.changed.append(index)
        schedule.isOutdated = true
      }
      turn.outbox.isDirty = false
    }
  }

  mutating func updateAll(_ turn: inout Turn, _ change: (inout Group, inout Pass) -> Void = { _, _ in }) {
    update(groups.indices, &turn, change)
  }

  /// Updates the node-wide counters for one group. Must be called after every change to a group.
  mutating func recount(_ index: Int, _ turn: inout Turn) {
    counters.update(index, &groups[index])
    turn.hasRecounted = true
  }

  /// The worst round trip to any peer.
  package var worstRoundTrip: Duration { sessions.indices.reduce(.zero) { max($0, sessions[$1].worstRoundTrip) } }

  /// Whether the cached vote tally matches the votes of all groups. The simulator checks this invariant.
  package var isTallyRight: Bool {
    groups.indices.allSatisfy { counters.tally[$0] == groups[$0].entry(on: settings.here) }
  }
}
