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

  /// - Parameter peers: The names of the other nodes that take part in the group.
  init(_ settings: GroupSettings, peers: [String]) {
    health = GroupHealth(settings.probes, rule: settings.rule, peers: peers)
    list = settings.asksPeers ? settings.probeList : nil
  }

  mutating func reconfigure(_ settings: GroupSettings, peers: [String]) {
    health.reconfigure(settings.probes, rule: settings.rule, peers: peers)
    stale.reconfigure(settings)
    list = settings.asksPeers ? settings.probeList : nil
  }

  /// Why the probes make this node ineligible; nil when they do not.
  var fault: Ineligibility? {
    guard let fault = health.fault else { return nil }
    return fault.outcome.map { .probeFailing(name: fault.name, outcome: $0) } ?? .probePending(name: fault.name)
  }

  /// The probe that makes this node ineligible, if this node itself sees it fail. Nil if only peers do, or none fails.
  var culprit: GroupHealth.Probe? {
    let probe: GroupHealth.Probe? = health.fault.flatMap { health.index(of: $0.name) }.map { health.probes[$0] }
    return probe?.judgement.state == .failing ? probe : nil
  }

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
    recheck.review(health, &pass)
    recheck.answerMaster(of: group, isBackup: isBackup, health, peers, &pass)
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
    if absences.contains(where: { $0.explains(result.outcome, of: health.probes[index].specification, at: now) }) {
      return .settled
    }
    let isConfirmed = health.isConfirmed(by: result, at: index, of: node)
    let gain = health.probes[index].gain
    let wasReprieved: Bool = reprieves.isActive
    let wasStale: Bool = !stale.isEmpty
    let isNewFailure: Bool =
      node == nil && !result.outcome.isSuccess && result.outcome.isEvidence
      && health.probes[index].judgement.state == .passing
    let isExcused: Bool =
      isNewFailure && reprieves.note(result.outcome, of: health.probes[index], at: now, hooks) == .pending
    let change = health.record(result, at: index, of: node, now: .nanoseconds(now.nanoseconds), isExcused: isExcused)
    // Nearly all results only confirm the verdict, and return early: a thousand probes yield a thousand a second.
    guard !isConfirmed || recheck.isUnderWay || wasReprieved || wasStale else { return .settled }
    let probe = health.probes[index]
    reprieves.follow(probe)
    if node == nil {
      recheck.note(result, of: probe.specification, changesVerdict: change != nil, at: now)
      stale.note(result.outcome, of: probe, at: now)
    }
    if stale.isEmpty == wasStale { outbox.isDirty = true }
    if change != nil || probe.gain != gain || reprieves.isActive != wasReprieved { outbox.isDirty = true }
    if let change {
      outbox.journal(
        .probeChanged(
          group: group,
          probe: name,
          of: node,
          isPassing: change.to == .passing,
          detail: "\(change.result.outcome)"
        )
      )
    }
    // A change of weight is logged only while the probe passes, since a failure has its own event.
    if probe.gain != gain, probe.state == .passing {
      outbox.journal(.probeWeighs(group: group, probe: name, weight: probe.gain))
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
          .probeSeen(group: settings.name, probe: item.probe, by: pass.context.names[node], verdict: item.verdict)
        )
      }
    }
  }
}
