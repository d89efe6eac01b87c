// The changes of state that a group's databases cause: a master gives way to a later promotion, and an operator
// overrules the evidence.

import Base
import Health
import Heartbeats

extension Group {
  /// Updates the role of this node's database and whether it is superseded. This must run before the election's rules.
  mutating func reviewRole(_ pass: inout Pass) {
    if primary.hasFullDatabase { reviewFullDatabase(&pass) }
    primary.review(id, in: settings.name, isHolding: isHolding, health, peers, &pass)
    guard primary.isActive else { return }
    let here: WireID = pass.context.ids[pass.here]
    if peers.indices.contains(where: { peers.report(of: $0, pass.context)?.role?.forces == here }) {
      forcePrimary(&pass)
    }
  }

  /// Runs after the state has settled. It reports multiple primaries, probes faster after a change of role, and refuses
  /// clients' connections while the group has no master.
  mutating func reviewPrimaries(_ pass: inout Pass) {
    guard primary.isActive else { return primary.conflict = PrimaryConflict() }
    let roles: [RoleRecord.Role] = primary.roles(peers, pass.context)
    let asking: [GroupHealth.Probe] = health.probes.filter { primary.probes.contains($0.specification.name) }
    let records: [RoleRecord?] = peers.indices.map {
      $0 == pass.here ? primary.record(to: nil) : peers.report(of: $0, pass.context)?.role
    }
    let interval: Duration = asking.first?.specification.interval ?? .zero
    primary.conflict.review(roles, records: records, interval: interval, in: settings.name, &pass)
    let isFalling: Bool = asking.contains { $0.judgement.state == .passing && $0.judgement.streak > 0 }
    let isAnswering: Bool = primary.isAnswering == true
    if primary.polling.review(roles, isAnswering: isAnswering, isFalling: isFalling, &pass) == .over {
      pass.emit(.probeAfresh(group: id, primary.probes))
    }
    let isServing: Bool = if case .releasing = phase { false } else { isMaster }
    reviewRefusal(isServing: isServing, &pass)
  }

  /// Starts or stops refusing new connections to the VIPs.
  mutating func reviewRefusal(isServing: Bool, _ pass: inout Pass) {
    guard primary.isActive else { return }
    let hasMaster: Bool = !peers.masters(pass.context).isEmpty || election.ping?.isBlocked == true
    let (isUnhealthy, settings) = (probes.fault != nil, settings)
    primary.refusal.review(isServing: isServing, isUnhealthy: isUnhealthy, hasMaster: hasMaster, settings, &pass)
  }

  /// Whether this master's database has become a replica, so that the group is released without a handover.
  var isDemoted: Bool { primary.role == .replica && probes.fault != nil && settings.whenAllFail == .drop }

  /// Offers the group to a node whose database was promoted later, if the evidence justifies moving a serving master.
  /// Docs/Design/Primaries.md#promotions
  ///
  /// Only Redis proves that the other server replicated from this very one, and only Sentinel promotes before it
  /// demotes. A later primary that has already had the VIPs gets them too: this node took them only because it had not
  /// heard of that primary.
  mutating func decideLaterPrimary(_ pass: inout Pass) -> RuleResult {
    guard primary.supersededBy != nil else { return .settled }
    for node in peers.indices where primary.yields(to: node, peers, pass.context) {
      let isForced: Bool = primary.proof(of: node, peers, pass.context) == .forced
      guard peers.canSucceed(node, byOperator: isForced, pass.context) else { continue }
      return offer(to: node, cause: isForced ? .operator : .superseded, &pass)
    }
    return .settled
  }

  // MARK: Results

  /// Records a result of a `role: primary` probe of this node's database.
  mutating func note(_ result: ProbeResult, ofRoleProbe name: String, despite absences: [Absence], _ pass: inout Pass) {
    guard let index = health.index(of: name) else { return }
    let isUndisputed: Bool = isUndisputedPrimary(pass.context)
    let counted: ProbeResult = primary.noteFullness(result, of: health.probes[index], isUndisputed: isUndisputed)
    count(counted, ofProbe: name, despite: counted.outcome.isSuccess ? [] : absences, &pass)
    if primary.probes.first == name, !probes.isDebouncing(name) {
      primary.note(result, in: settings.name, peers, &pass)
    }
  }

  private mutating func reviewFullDatabase(_ pass: inout Pass) {
    let isUndisputed: Bool = isUndisputedPrimary(pass.context)
    for (name, result) in primary.reviewFullness(isUndisputed: isUndisputed, in: settings.name, health, &pass) {
      count(result, ofProbe: name, despite: [], &pass)
    }
  }

  /// Whether this node is the last master, and every other node of the group is heard and reports a replica.
  private func isUndisputedPrimary(_ context: Context) -> Bool {
    guard isMaster || wasLastMaster, primary.memory.tenure != nil, supersededBy == nil else { return false }
    return peers.members(of: settings, context).allSatisfy { node in
      guard let report = peers.report(of: node, context) else { return false }
      // A node that cannot run its probe would not notice a promotion.
      return report.role?.role == .replica && !report.failedHooks.hasStaleProbe
    }
  }

  private mutating func count(
    _ result: ProbeResult,
    ofProbe name: String,
    despite absences: [Absence],
    _ pass: inout Pass
  ) {
    _ = probes.note(
      result,
      ofProbe: name,
      on: nil,
      despite: absences,
      pass.context.hooks,
      in: settings.name,
      at: pass.now,
      &pass.outbox
    )
  }

  // MARK: The operator

  /// Returns the refusal for a handover to a node whose database is superseded, which needs `--force`. Nil otherwise.
  func refusalOfFormerPrimary(_ node: Int, _ context: Context) -> String? {
    let role: RoleRecord? = node == context.here ? primary.record(to: nil) : peers.report(of: node, context)?.role
    guard role?.supersededBy != nil else { return nil }
    let name: String = context.names[node]
    return "the database on \(name) is superseded, and may lack committed data; "
      + "`baton handover \(settings.name) --to \(name) --force` moves the VIPs there all the same"
  }

  /// Why a handover cannot be forced; nil when it can.
  func refusalToForce(_ target: Int, _ context: Context) -> String? {
    let name: String = context.names[target]
    guard target == context.here || context.peers[target].isTwoWay else {
      return "\(name) is unreachable from this node"
    }
    guard let record = target == context.here ? record(context) : peers[target].record, let role = record.role else {
      return "\(name) runs a version that does not compare promotions; leave --force out"
    }
    if role.role != .primary {
      return "the database on \(name) is not one of two primaries; --force promotes nothing"
    }
    if target == context.here, let obstacle = obstacleBesidesMark(context) {
      return "\(name) is not eligible for \(settings.name): \(obstacle)"
    }
    return nil
  }

  /// Declares this node's database the true primary, unless the node is ineligible for some other reason.
  mutating func forcePrimary(_ pass: inout Pass) {
    guard primary.role == .primary, primary.isContested(peers, pass.context), obstacleBesidesMark(pass.context) == nil
    else {
      return
    }
    primary.force(in: settings.name, peers, &pass)
    primary.review(id, in: settings.name, isHolding: isHolding, health, peers, &pass)
  }

  private func obstacleBesidesMark(_ context: Context) -> Ineligibility? {
    ineligibility(context, ignoringMark: true).flatMap { $0 == .awaitsOperator ? nil : $0 }
  }
}
