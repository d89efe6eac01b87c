// Every key of a group. CONTRIBUTING.md says how to add one.

import Base
import Settings

enum GroupKeys {
  static var table: KeyTable<DraftGroup, GroupSettings> {
    var keys = KeyTable<DraftGroup, GroupSettings>()
    addAddresses(to: &keys)
    keys.add(GroupKey.priority, .affects(\.priorities))
    keys.add(GroupKey.preempt, .affects(\.preempt))
    keys.add(GroupKey.preemptDelay, .affects(\.preemptDelay))
    keys.add(
      GroupKey.handoverOnly,
      .sets(\.handoverOnly) { Set($0.mode.handoverOnly.map(\.value)) }
    )
    keys.add(GroupKey.safety, .affects(\.safety), .affects(\.isSafetyDefault))
    keys.add(GroupKey.probes, .affects(\.probes))
    keys.add(GroupKey.require, .sets(\.rule) { $0.rule })
    keys.add(GroupKey.whenAllFail, .sets(\.whenAllFail) { $0.whenAllFail })
    keys.add("hooks", .reads(.hooks, into: \.hooks))
    keys.add(GroupKey.runHooks, .reads(.runHooks, into: \.runHooks))
    keys.add(GroupKey.routes, .sets(\.routes) { $0.routes.map(\.value) })
    keys.add(GroupKey.rules, .sets(\.rules) { $0.rules.map(\.value) })
    keys.add(GroupKey.services, .sets(\.services) { $0.services.map(\.specification) })
    keys.add(GroupKey.vrrp, .sets(\.vrrp) { $0.router })
    keys.add(GroupKey.resetConnections, .sets(\.resetsConnections) { $0.resetsConnections })
    keys.add(GroupKey.rideThrough, .affects(\.rideThrough), .affects(\.isRideThroughDefault))
    keys.add(
      "availability-target",
      .reads(Reader<Double>.percentage, intoOptional: \.availabilityTarget)
    )
    keys.add(GroupKey.mode, .affects(\.delivery.isAnycast))
    keys.add(GroupKey.bgp, .affects(\.delivery.bgp))
    keys.add(GroupKey.drain, .affects(\.delivery.drainOrOverlap))
    keys.add(GroupKey.provider, .affects(\.delivery.provider))
    keys.add(GroupKey.healthPort, .affects(\.delivery.healthPort))
    keys.add(GroupKey.announce, .affects(\.delivery.announcement))
    keys.add(GroupKey.onConflict, .affects(\.delivery.onConflict))
    keys.add(GroupKey.virtualMAC, .affects(\.delivery.virtualMAC))
    keys.add(GroupKey.directReturn, .affects(\.delivery.isDirectReturn))
    return keys
  }

  private static func addAddresses(to keys: inout KeyTable<DraftGroup, GroupSettings>) {
    keys.add(GroupKey.virtualAddresses, .affects(\.virtualAddresses))
    keys.add(
      GroupKey.track,
      in: [GroupKey.virtualAddresses],
      .sets(\.untracked) { $0.untracked }
    )
    keys.add(
      GroupKey.prefixRoute,
      in: [GroupKey.virtualAddresses],
      .sets(\.withoutPrefixRoute) { $0.withoutPrefixRoute }
    )
    keys.add(GroupKey.label, in: [GroupKey.virtualAddresses], .sets(\.labels) { $0.labels })
    keys.add(
      GroupKey.preferred,
      in: [GroupKey.virtualAddresses],
      .sets(\.preferred) { $0.preferred }
    )
  }
}
