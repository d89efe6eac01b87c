// The verdicts of a group's probes: this node's own, and those of peers that probe this node's service.

import Base
import Health
import Heartbeats
import Settings

/// The health of a group's service on this node.
struct GroupProbes: Hashable, Codable, Sendable {
  private(set) var health: GroupHealth
  /// Identifies the list of probes in heartbeats; nil unless nodes probe each other's services.
  private var list: WireID?
  var recheck = Recheck()
  var reprieves = Reprieves()
  var stale = StaleProbes()
  var shared = SharedFailures()
  private(set) var troubles = HostTroubles()
  var following = FollowingFailures()
  private(set) var full = FullServices()

  /// - Parameter peers: The names of the other nodes that take part in the group.
  init(_ settings: GroupSettings, peers: [String]) {
    health = GroupHealth(settings.probes, rule: settings.rule, peers: peers)
    reprieves.reconfigure(settings)
    list = settings.asksPeers ? settings.probeList : nil
  }

  mutating func reconfigure(_ settings: GroupSettings, peers: [String]) {
    health.reconfigure(settings.probes, rule: settings.rule, peers: peers)
    reprieves.reconfigure(settings)
    stale.reconfigure(settings)
    full.keep(settings.probes)
    list = settings.asksPeers ? settings.probeList : nil
  }

  /// Why the probes make this node ineligible; nil when they do not.
  var fault: Ineligibility? {
    guard let fault = health.fault else { return nil }
    return fault.outcome.map { .probeFailing(name: fault.name, outcome: $0) } ?? .probePending(name: fault.name)
  }

  /// The probe that makes this node ineligible, if this node or a peer sees it fail.
  var culprit: GroupHealth.Probe? {
    let probe: GroupHealth.Probe? = health.fault.flatMap { health.index(of: $0.name) }.map { health.probes[$0] }
    return probe?.state == .failing ? probe : nil
  }

  /// The probes whose failure does not say that the service here is worse than elsewhere.
  var excused: [String] { (shared.names.filter { !troubles.crashes.contains($0) } + troubles.names).uniqued() }

  /// The health without the failures that all nodes share, and without the host's troubles.
  var ownHealth: GroupHealth { health.leavingOut(excused) }

  /// Whether the probes make this node ineligible, and would not without the host's troubles.
  var hasOnlyTroubles: Bool {
    !troubles.names.isEmpty && !health.isEligible && health.leavingOut(troubles.names).isEligible
  }

  /// Whether a failure follows the VIP, or may turn out to when a hook's grace period ends.
  var holdsFailback: Bool { following.isActive || following.isSuspected && reprieves.isActive }

  /// Whether a probe fails here, without evidence that the failure follows the VIP.
  var lacksEvidence: Bool { isFailing && !following.evidence.isFound }

  private var isFailing: Bool { health.probes.contains { $0.judgement.state == .failing } }

  /// Whether the named probe has failed, but the failure does not count yet because its `debounce` time is running.
  func isDebouncing(_ name: String) -> Bool {
    health.index(of: name).map { health.probes[$0].judgement.debounceEnds != nil } ?? false
  }

  /// Returns the names of the weighted probes that do not pass in `verdicts`, which must come from a node with the same
  /// list of probes.
  func weights(in verdicts: UInt64) -> [String] {
    zip(health.probes, GroupHealth.unpackVerdicts(verdicts, count: health.probes.count)).compactMap { probe, verdict in
      if case .weight = probe.specification.consequence, verdict != .passed { probe.specification.name } else { nil }
    }
  }

  /// Runs after each evaluation of the group, to update the failures that do not count yet and the rechecks.
  mutating func review(of group: WireID, isBackup: Bool, _ peers: PeerTable, _ pass: inout Pass) {
    if reprieves.awaitsHooks { reprieves.review(of: group, health, &pass) }
    reprieves.extended.review(health, at: pass.now)
    recheck.review(health, &pass)
    recheck.answerMaster(of: group, isBackup: isBackup, health, peers, &pass)
  }

  /// Compares the members' verdicts, to find the failures that they share and those that follow the VIP.
  ///
  /// - Parameter masterSince: Nil unless this node is master.
  mutating func compare(
    in group: WireID,
    masterSince: Instant?,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ pass: inout Pass
  ) {
    let former: ([String], [String], [String]) = (shared.names, troubles.names, troubles.crashes)
    let keeps: Bool = settings.keepsUnhealthy && settings.priorities[pass.here] != nil
    let table: VerdictTable? = keeps ? VerdictTable(health, settings, peers, pass.context) : nil
    if let table, settings.comparesVerdicts {
      shared.review(settings.probes, table, at: pass.now)
      let isWanted: Bool = !suspects(pass.context).isEmpty
      following.evidence.review(
        masterSince: isFailing ? masterSince : nil,
        isWanted: isWanted,
        of: group,
        settings,
        &pass
      )
      // Another group's hook may restart the same service.
      let hasHooks: Bool = !settings.hooks.isEmpty || pass.context.hooks.lastSuccess != nil
      for pattern in following.review(health, shared: shared.names, hasHooks: hasHooks, full, table, &pass) {
        let wait: Duration = FollowingFailures.wait(after: pattern.masters, servesClients: full.contains(pattern.probe))
        // Only the master knows whether its clients are served.
        guard peers.masters(pass.context).isEmpty else { continue }
        pass.journal(.group(settings.name, .failureFollows(probe: pattern.probe, masters: pattern.masters, wait: wait)))
      }
    } else {
      shared = SharedFailures()
      following = FollowingFailures()
    }
    if let table {
      let members: [Int] = peers.members(of: settings, pass.context)
      troubles.review(health, shared: shared.names, table, peers: members, pass.context)
    } else {
      troubles = HostTroubles()
    }
    guard (shared.names, troubles.names, troubles.crashes) != former else { return }
    pass.emit(.keepSharedFailures(group: group, shared.names))
    pass.tellPeers()
  }

  /// The failing probes for which this master's move waits, because their failure follows the VIP, and until when.
  func postponed(_ context: Context) -> [String: Instant] {
    guard following.evidence.isFound else { return [:] }
    return delayable(context).reduce(into: [:]) { ends, probe in
      let name: String = probe.specification.name
      ends[name] = following.waitEnds(for: name, servesClients: full.contains(name)).flatMap {
        context.now < $0 ? $0 : nil
      }
    }
  }

  /// The failing probes for which this master's move waits until it knows whether the VIPs have clients.
  func undecided(_ context: Context) -> [String] { following.evidence.isPending ? suspects(context) : [] }

  /// The failing probes for which evidence would delay this master's move.
  private func suspects(_ context: Context) -> [String] {
    delayable(context).filter { !$0.judgement.hasRisen }.map(\.specification.name).filter {
      following.mayDelay($0, servesClients: full.contains($0), at: context.now)
    }
  }

  /// The failing probes for which a move may wait at all. It never waits for a crash.
  private func delayable(_ context: Context) -> [GroupHealth.Probe] {
    guard following.isActive || following.isSuspected, !context.isLeaving, !context.isInMaintenance else { return [] }
    return ownHealth.probes.filter { $0.judgement.state == .failing && !$0.judgement.hasCrashed(context.hooks) }
  }

  /// Why the latest failures of some probes do not move the group.
  ///
  /// - Parameter isLastResort: Whether this node serves despite the host's troubles if no other can.
  func excuses(isMaster: Bool, isLastResort: Bool, _ context: Context) -> [String: Excuse] {
    let postponed: [String: Instant] = isMaster ? postponed(context) : [:]
    return health.probes.reduce(into: [:]) { excuses, probe in
      let name: String = probe.specification.name
      excuses[name] = postponed[name].map { Excuse(.followsVIP, until: $0) } ?? excuse(of: probe, context)
      if isLastResort, excuses[name] == nil, troubles.names.contains(name) { excuses[name] = Excuse(.lastResort) }
    }
  }

  private func excuse(of probe: GroupHealth.Probe, _ context: Context) -> Excuse? {
    let specification: ProbeSpecification = probe.specification
    if let excuse = stale.excuse(of: specification.name, at: context.now) { return excuse }
    if probe.state == .failing {
      if shared.names.contains(specification.name), excused.contains(specification.name) { return Excuse(.shared) }
      return specification.consequence == .ignore ? nil : recheck.deadline.map { Excuse(.recheck, until: $0) }
    }
    if let excuse = reprieves.excuse(of: probe, context.hooks) { return excuse }
    if let time = probe.judgement.stalledAt {
      let next: Duration = time + specification.interval.scaled(by: 1 + ProbeSchedule.jitter) + specification.timeout
      return Excuse(.stall, until: Instant(nanoseconds: next.nanoseconds))
    }
    return specification.whenFull == .keep && full.contains(specification.name) ? Excuse(.full) : nil
  }

  /// Returns this node's verdicts on another node's service. Nil unless nodes probe each other and there is a verdict.
  func findings(of node: Int, _ context: Context) -> Findings? {
    guard let list else { return nil }
    return Findings(verdicts: health.packedFindings(of: context.names[node]), list: list)
  }

  /// Records a probe's result for the service on `node`, or on this node if that is nil. There is no `Pass` parameter,
  /// since most results change nothing and are not worth building a `Context`.
  mutating func note(
    _ result: ProbeResult,
    ofProbe name: String,
    on node: String?,
    despite absences: [Absence],
    _ hooks: HookWindow,
    in group: String,
    at now: Instant,
    _ outbox: inout Outbox
  ) -> RuleResult {
    guard let index = health.index(of: name) else { return .settled }
    if node == nil, result.isFull || !full.isEmpty {
      full.note(result, of: health.probes[index].specification, in: group, at: now, &outbox)
    }
    let isExcusedAsFull: Bool = result.isExcusedAsFull(by: health.probes[index].specification)
    if !isExcusedAsFull,
      absences.contains(where: { $0.explains(result, of: health.probes[index].specification, at: now) }),
      health.excuseStall(result.outcome, at: index, of: node, now: .nanoseconds(now.nanoseconds))
    {
      return .settled
    }
    let isConfirmed = health.isConfirmed(by: result, at: index, of: node)
    let gain = health.probes[index].gain
    let wasReprieved: Bool = reprieves.isActive
    let wasStale: Bool = !stale.isEmpty
    let isNewFailure: Bool =
      node == nil && !result.outcome.isSuccess && result.outcome.isEvidence && !isExcusedAsFull
      && health.probes[index].judgement.state == .passing
    let isExcused: Bool =
      isNewFailure && reprieves.note(result.outcome, of: health.probes[index], at: now, hooks) == .pending
    let change = health.record(result, at: index, of: node, now: .nanoseconds(now.nanoseconds), isExcused: isExcused)
    // Nearly all results only confirm the verdict, and return early: a thousand probes yield a thousand a second.
    guard !isConfirmed || recheck.isUnderWay || wasReprieved || wasStale else { return .settled }
    let probe = health.probes[index]
    reprieves.follow(probe, at: now)
    if node == nil {
      recheck.note(result, of: probe.specification, changesVerdict: change != nil, at: now)
      stale.note(result.outcome, of: probe, at: now)
    }
    if stale.isEmpty == wasStale { outbox.isDirty = true }
    if change != nil || probe.gain != gain || reprieves.isActive != wasReprieved { outbox.isDirty = true }
    if let change {
      outbox.journal(
        .group(
          group,
          .probeChanged(probe: name, of: node, isPassing: change.to == .passing, detail: "\(change.result.outcome)")
        )
      )
    }
    // A change of weight is logged only while the probe passes, since a failure has its own event.
    if probe.gain != gain, probe.state == .passing {
      outbox.journal(.group(group, .probeWeighs(probe: name, weight: probe.gain)))
    }
    return .changed
  }

  /// Records the peers' verdicts on this node's service. A peer without two-way contact is ignored: its verdicts may
  /// have changed, and where heartbeats do not get through, neither do probes.
  mutating func hear(_ peers: PeerTable, in settings: GroupSettings, _ pass: inout Pass) {
    guard let list else { return }
    for (node, peer) in peers.enumerated() where node != pass.here && settings.priorities[node] != nil {
      if pass.context.peers[node].death != nil { health.forgetFindings(of: pass.context.names[node]) }
      let findings = pass.context.peers[node].isTwoWay ? peer.record?.findings : nil
      let verdicts = findings?.list == list ? findings?.verdicts ?? 0 : 0
      let (news, changesBelief) = health.hear(verdicts, from: pass.context.names[node]) {
        reprieves.noteReport(on: $0, pass.context) == .pending
      }
      if changesBelief { pass.tellPeers() }
      for item in news {
        pass.journal(
          .group(settings.name, .probeSeen(probe: item.probe, by: pass.context.names[node], verdict: item.verdict))
        )
      }
    }
  }
}

extension GroupSettings {
  /// Whether a node may serve although a probe fails.
  fileprivate var keepsUnhealthy: Bool { whenAllFail == .keep && !probes.isEmpty && vrrp == nil }

  /// Whether other nodes' verdicts can keep a failing probe from moving the group.
  var comparesVerdicts: Bool { keepsUnhealthy && !delivery.isAnycast }
}

extension RiseFall {
  /// Whether the service has stopped listening, although it had come up after the node's last hook.
  fileprivate func hasCrashed(_ hooks: HookWindow) -> Bool {
    guard lastOutcome?.isRefusal == true, !hooks.isRunning, let passedAt else { return false }
    return hooks.lastSuccess.map { $0.nanoseconds < passedAt.nanoseconds } ?? true
  }
}
