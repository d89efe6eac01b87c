// The changes of state that a group's databases cause: a master gives way to a later promotion, and an operator
// overrules the evidence.

import Base
import Health
import Heartbeats

extension Group {
  /// Brings the role and the mark up to date, before anything is concluded from them.
  mutating func reviewPrimary(_ context: Context, _ outbox: inout Outbox) {
    primary.review(id, in: settings.name, isHolding: isHolding, health, peers, context, &outbox)
    guard primary.isActive else { return }
    let here: WireID = context.ids[context.here]
    if peers.indices.contains(where: { peers.report(of: $0, context)?.role?.forces == here }) {
      forcePrimary(context, &outbox)
    }
  }

  /// What follows once the state has settled: the alarm of two primaries, quick probes, and refusals while there is no
  /// master.
  mutating func settlePrimary(_ context: Context, _ outbox: inout Outbox) {
    guard primary.isActive else { return primary.conflict = PrimaryConflict() }
    let roles: [RoleRecord.Role] = primary.roles(peers, context)
    let asking: [GroupHealth.Probe] = health.probes.filter { primary.probes.contains($0.specification.name) }
    let records: [RoleRecord?] = peers.indices.map {
      $0 == context.here ? primary.record(to: nil) : peers.report(of: $0, context)?.role
    }
    let interval: Duration = asking.first?.specification.interval ?? .zero
    primary.conflict.review(roles, records: records, interval: interval, in: settings.name, context, &alarms, &outbox)
    let isFalling: Bool = asking.contains { $0.judgement.state == .passing && $0.judgement.streak > 0 }
    let isAnswering: Bool = primary.isAnswering == true
    if primary.polling.isDue(roles, isAnswering: isAnswering, isFalling: isFalling, context, &alarms) {
      outbox.effects.append(.probeAfresh(group: id, primary.probes))
    }
    let isHolder: Bool = isMaster
    let hasMaster: Bool = !peers.masters(context).isEmpty || election.ping?.isBlocked == true
    let (isUnhealthy, settings) = (probes.fault != nil, settings)
    primary.refusal.review(
      isMaster: isHolder,
      isUnhealthy: isUnhealthy,
      hasMaster: hasMaster,
      settings,
      context,
      &alarms,
      &outbox
    )
  }

  /// Whether this master's server has said that it is a replica, so that no handover is waited for.
  var isDemoted: Bool { primary.role == .replica && probes.fault != nil && settings.whenAllFail == .drop }

  /// Offers the group to a primary that may take it from a serving one. Whether it did.
  ///
  /// Only Redis proves that the other server replicated from this very one, and only Sentinel promotes before it
  /// demotes. A primary that has had the VIPs takes them too: this node got them only because it had not heard of it.
  mutating func considerLaterPrimary(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard primary.supersededBy != nil else { return false }
    for node in peers.indices where primary.yields(to: node, peers, context) {
      let isForced: Bool = primary.proof(of: node, peers, context) == .forced
      guard peers.canSucceed(node, byOperator: isForced, context) else { continue }
      return offer(to: node, cause: isForced ? .operator : .superseded, context, &outbox)
    }
    return false
  }

  // MARK: The operator

  /// Why a handover to a node needs `--force`; nil when it does not.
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

  /// Declares this node's server the true primary, unless something else would keep the group from it.
  mutating func forcePrimary(_ context: Context, _ outbox: inout Outbox) {
    guard primary.role == .primary, primary.isContested(peers, context), obstacleBesidesMark(context) == nil else {
      return
    }
    primary.force(in: settings.name, peers, context, &outbox)
    primary.review(id, in: settings.name, isHolding: isHolding, health, peers, context, &outbox)
  }

  private func obstacleBesidesMark(_ context: Context) -> Ineligibility? {
    ineligibility(context, ignoringMark: true).flatMap { $0 == .awaitsOperator ? nil : $0 }
  }
}
