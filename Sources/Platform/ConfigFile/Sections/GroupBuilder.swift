// Turns a group's draft into settings, with the defaults that depend on other keys.

import Base
import Health
import Settings

struct GroupBuilder {
  let draft: Draft

  func settings(of group: DraftGroup) -> GroupSettings {
    var settings = GroupSettings(
      name: group.name.value,
      virtualAddresses: group.virtualAddresses.map(\.value),
      priorities: draft.nodes.map { node in
        group.priorities?.first { $0.node.value == node.name.value }?.value
      },
      preempt: group.preempt,
      preemptDelay: group.preemptDelay?.value ?? .zero,
      probes: group.probes.map(\.specification)
    )
    settings.safety = (group.safety ?? draft.safety)?.value ?? draft.defaultSafety
    settings.isSafetyDefault = group.safety == nil && draft.safety == nil
    settings.delivery = group.delivery
    settings.untracked = group.untracked
    settings.withoutPrefixRoute = Set(group.prefixRoutes.filter { !$0.value }.keys)
    settings.labels = group.labels
    settings.preferred = group.preferred
    settings.handoverOnly = Set(group.mode.handoverOnly.map(\.value))
    settings.rule = group.rule
    settings.whenAllFail = group.whenAllFail
    settings.routes = group.routes.map(\.value)
    settings.rules = group.rules.map(\.value)
    settings.services = group.services.map(\.specification)
    settings.vrrp = group.router
    settings.resetsConnections = group.resetsConnections
    settings.availabilityTarget = group.availabilityTarget
    settings.hooks = group.hooks
    settings.runHooks = group.runHooks?.value ?? .atOnce
    if !settings.supports(.quorum) {
      settings.safety = .available
      settings.isSafetyDefault = true
    }
    if !settings.supports(.keepUnhealthy) { settings.whenAllFail = .drop }
    settings.applyRoleDefaults(group)
    settings.awaitsConnectionSync =
      draft.connectionSync != nil && !group.services.isEmpty && group.preemptDelay == nil
      && settings.supports(.preemption)
    let isHarmless = settings.mayMoveTwice && settings.obstacleToRideThrough(isGated: draft.gate) == nil
    settings.rideThrough = group.rideThrough?.value ?? (isHarmless ? GroupSettings.defaultRideThrough : .zero)
    settings.isRideThroughDefault = group.rideThrough == nil
    settings.applyDefaultDrain(isGated: draft.gate)
    return settings
  }
}

extension Draft {
  /// The kernel counts a lease in whole ticks. At 5 ms, the rest of a lease can be shorter than a round trip to the voters.
  static let shortestQuorum: Duration = .milliseconds(10)

  /// Quorum with an arbiter, or where a majority survives the loss of a node and the number of nodes is odd.
  var defaultSafety: Safety {
    // An arbiter has no effect without a quorum.
    if arbiter != nil { return .quorum }
    let interval = heartbeat.interval?.value ?? ClusterSettings.defaultInterval
    return nodes.count >= 3 && !nodes.count.isMultiple(of: 2) && gate && interval >= Self.shortestQuorum
      ? .quorum : .available
  }
}

extension GroupSettings {
  fileprivate mutating func applyDefaultDrain(isGated: Bool) {
    guard var link = delivery.link, link.drain == nil, probesWebPort, obstacleToDefaultDrain(isGated: isGated) == nil
    else { return }
    link.defaultDrain = .on
    delivery = .link(link)
  }

  /// A group that needs a role does not stay with a server that has lost it, and priorities do not choose between primaries.
  fileprivate mutating func applyRoleDefaults(_ group: DraftGroup) {
    guard supports(.preemption), probes.need(under: rule, \.asksRole) else { return }
    if probes.askRolesOnlyOfRedis { formerPolicy = FormerPolicy(preempt: preempt, whenAllFail: whenAllFail) }
    if group.whenAllFailPosition == nil { whenAllFail = .drop }
    if followsPrimary { preempt = false }
  }
}

extension ProbeSpecification.Kind {
  /// 0.1.0 could ask only Redis for its role. Such files must go on starting, with the same fingerprint.
  var asksRoleOfRedis: Bool {
    if case .redis = self { asksRole } else { false }
  }
}

extension [ProbeSpecification] {
  var askRolesOnlyOfRedis: Bool { allSatisfy { !$0.kind.asksRole || $0.kind.asksRoleOfRedis } }
}
