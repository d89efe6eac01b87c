// The circumstances of a fault, read from the configuration files, the operator's commands and what clients see.

import Settings

extension Incident {
  func circumstances(in group: GroupHistory, _ world: World) -> Set<Circumstance> {
    let plan: Plan = world.plan
    let members: [Int] = plan.members
    let drainers: [Int] = world.draining(group: group.index)
    let unhealthy: Int = members.count { world.hosts[$0].service(of: group.index, at: world.now) != .well }
    let victims: [Int] = world.judge.history?.incidents.map(\.host) ?? []
    let grace: Duration = Plan.hookGrace + plan.reportLag
    let end: Int64 = world.now + fault.span.nanoseconds
    let gateCloses: Int64? = world.hosts[host].kernel.gate.nextEnd(after: end - (Timing.kernelTick * 2).nanoseconds)
    let facts: [Circumstance.Fact: Bool] = [
      .long: fault.span > GroupSettings.defaultRideThrough,
      .brief: fault.span <= plan.interval * 5,
      .fleeting: fault.span <= plan.interval * 2,
      .repeated: fault.times > 1,
      .lasting: fault.isLasting,
      .stalling: fault.hasStalls,
      .network: kind.port != nil,
      .probed: kind.failsProbe,
      .afterHook: world.judge.hooks.contains { $0.host == host && world.now <= $0.time.upperBound + grace.nanoseconds },
      .atLeaseEnd: gateCloses ?? .max <= end,
      .master: host == group.lastServer,
      .standby: host != group.lastServer && members.contains(host),
      .witness: !members.contains(host),
      .drainer: drainers.contains(host),
      .shared: order != nil,
      .masterLast: order == .allMasterLast,
      .allUnhealthy: unhealthy == members.count,
      .inTurn: Set(members.map { world.hosts[$0].services[group.index][0].since }).count > 1,
      .someUnhealthy: unhealthy > 0 && unhealthy < members.count,
      .handedOver: group.isHandedOver,
      .contestedHandover: world.judge.operators.contested.contains(group.index),
      .grownTimeout: world.checks.wire.intervals[host].last?.interval ?? .zero > plan.interval,
      .crashLoop: world.judge.deaths.isLooping(GroupOnHost(host: host, group: group.index), now: world.now),
      .onSecond: group.lastServer != plan.best,
      .maintenance: !world.judge.operators.inMaintenance.isEmpty,
      .draining: !drainers.isEmpty,
      .nodeOff: world.hosts.contains { !$0.isPowered && !victims.contains($0.index) },
      .sharedFailure: members.allSatisfy { world.failsSecondProbe(of: group.index, on: $0) },
      .lateListener: world.hosts[host].hooks == .launching(world.restartTime),
    ]
    return world.circumstances(of: group).union([.kind(kind)] + facts.filter(\.value).keys.map(Circumstance.fact))
  }
}

extension World {
  /// The circumstances that follow from the settings alone.
  func circumstances(of group: GroupHistory) -> Set<Circumstance> {
    let facts: [Circumstance.Fact: Bool] = [
      .secondPath: plan.paths > 1,
      .thirdNode: plan.members.count > 2,
      .quorum: plan.hasQuorum(group.index),
      .etcd: plan.arbiterLoss != nil,
      .drain: plan.drain != nil,
      .debounce: plan.debounce > .zero,
      .weight: plan.hasWeight,
      .drop: plan.whenAllFail == .drop,
      .role: plan.followsPrimary,
      .bgp: plan.isRouted,
      .timeout: plan.hasLongTimeout,
      // A role probe has no excuse for a service that turns it away.
      .failWhenFull: plan.failsWhenFull || plan.followsPrimary,
      .quickRemoteProbes: plan.peers == .either && plan.probeInterval <= plan.interval,
      .noPreempt: !plan.preempt,
      .preemptDelay: plan.preemptDelay > .zero,
      .noRideThrough: group.printed.settings.rideThrough == .zero,
      .hooks: plan.hasHooks || plan.hasMasterHook,
      .restartingHook: restartTime > .zero,
      .slowRestart: restartTime * 2 > .seconds(15),
      .backupHook: (plan.hasHooks || plan.hasFinalHooks) && (plan.hasMasterHook || restartTime > .zero),
      .whenFinal: plan.hasFinalHooks,
      .handoverOnly: !plan.manual.isEmpty,
    ]
    return Set(facts.filter(\.value).keys.map(Circumstance.fact))
  }

  /// The longest time that a hook takes to restart a service.
  var restartTime: Duration { hosts.map(\.hooks.restartTime).max() ?? .zero }
}
