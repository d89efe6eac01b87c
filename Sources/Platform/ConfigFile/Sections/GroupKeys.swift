// Every key of a group. CONTRIBUTING.md says how to add one.

import Base
import Settings

enum GroupKeys {
  static var table: KeyTable<DraftGroup, GroupSettings> {
    var keys = KeyTable<DraftGroup, GroupSettings>()
    addAddresses(to: &keys)
    keys.add(GroupKey.priority, since: Version(0, 1, 0), .affects(\.priorities))
    keys.add(GroupKey.preempt, since: Version(0, 1, 0), .affects(\.preempt))
    keys.add(GroupKey.preemptDelay, since: Version(0, 1, 0), .affects(\.preemptDelay))
    keys.add(
      GroupKey.handoverOnly,
      since: Version(0, 2, 0),
      .sets(\.handoverOnly) { Set($0.mode.handoverOnly.map(\.value)) }
    )
    keys.add(GroupKey.safety, since: Version(0, 1, 0), .affects(\.safety), .affects(\.isSafetyDefault))
    keys.add(GroupKey.probes, since: Version(0, 1, 0), .affects(\.probes))
    keys.add(GroupKey.require, since: Version(0, 2, 0), .sets(\.rule) { $0.rule })
    keys.add(GroupKey.whenAllFail, since: Version(0, 1, 0), .sets(\.whenAllFail) { $0.whenAllFail })
    keys.add("hooks", since: Version(0, 1, 0), .reads(.hooks, into: \.hooks))
    keys.add(GroupKey.runHooks, since: Version(0, 5, 0), .reads(.runHooks, into: \.runHooks))
    keys.add(GroupKey.routes, since: Version(0, 1, 0), .sets(\.routes) { $0.routes.map(\.value) })
    keys.add(GroupKey.rules, since: Version(0, 1, 0), .sets(\.rules) { $0.rules.map(\.value) })
    keys.add(GroupKey.services, since: Version(0, 1, 0), .sets(\.services) { $0.services.map(\.specification) })
    keys.add(GroupKey.vrrp, since: Version(0, 1, 0), .sets(\.vrrp) { $0.router })
    keys.add(GroupKey.resetConnections, since: Version(0, 2, 0), .sets(\.resetsConnections) { $0.resetsConnections })
    keys.add(GroupKey.rideThrough, since: Version(0, 3, 0), .affects(\.rideThrough), .affects(\.isRideThroughDefault))
    keys.add(
      "availability-target",
      since: Version(0, 1, 0),
      .reads(Reader<Double>.percentage, intoOptional: \.availabilityTarget)
    )
    keys.add(GroupKey.mode, since: Version(0, 2, 0), .affects(\.delivery.isAnycast))
    keys.add(GroupKey.bgp, since: Version(0, 2, 0), .affects(\.delivery.bgp))
    keys.add(GroupKey.drain, since: Version(0, 2, 0), .affects(\.delivery.drainOrOverlap))
    keys.add(GroupKey.provider, since: Version(0, 2, 0), .affects(\.delivery.provider))
    keys.add(GroupKey.healthPort, since: Version(0, 2, 0), .affects(\.delivery.healthPort))
    keys.add(GroupKey.announce, since: Version(0, 1, 0), .affects(\.delivery.announcement))
    keys.add(GroupKey.onConflict, since: Version(0, 1, 0), .affects(\.delivery.onConflict))
    keys.add(GroupKey.virtualMAC, since: Version(0, 1, 0), .affects(\.delivery.virtualMAC))
    keys.add(GroupKey.directReturn, since: Version(0, 1, 0), .affects(\.delivery.isDirectReturn))
    // These become part of `virtual-addresses`, `vrrp` and `virtual-mac`.
    keys.add(GroupKey.interface, since: Version(0, 1, 0))
    keys.add(GroupKey.electionProtocol, since: Version(0, 1, 0))
    keys.add(GroupKey.virtualRouter, since: Version(0, 1, 0))
    // These are newer than their sections.
    keys.add(GroupKey.advertise, in: [GroupKey.virtualAddresses], since: Version(0, 2, 0))
    keys.add(GroupKey.interface, in: [GroupKey.vrrp], since: Version(0, 2, 0))
    keys.add(GroupKey.multicastGroup, in: [GroupKey.vrrp], since: Version(0, 2, 0))
    keys.add(GroupKey.minWeight, in: [GroupKey.services, "NAME"], since: Version(0, 2, 0))
    keys.add(GroupKey.maxConnections, in: [GroupKey.services, "NAME", GroupKey.servers], since: Version(0, 2, 0))
    return keys
  }

  private static func addAddresses(to keys: inout KeyTable<DraftGroup, GroupSettings>) {
    keys.add(GroupKey.virtualAddresses, since: Version(0, 1, 0), .affects(\.virtualAddresses))
    keys.add(
      GroupKey.track,
      in: [GroupKey.virtualAddresses],
      since: Version(0, 1, 0),
      .sets(\.untracked) { $0.untracked }
    )
    keys.add(
      GroupKey.prefixRoute,
      in: [GroupKey.virtualAddresses],
      since: Version(0, 1, 0),
      .sets(\.withoutPrefixRoute) { $0.withoutPrefixRoute }
    )
    keys.add(GroupKey.label, in: [GroupKey.virtualAddresses], since: Version(0, 5, 0), .sets(\.labels) { $0.labels })
    keys.add(
      GroupKey.preferred,
      in: [GroupKey.virtualAddresses],
      since: Version(0, 5, 0),
      .sets(\.preferred) { $0.preferred }
    )
  }
}
