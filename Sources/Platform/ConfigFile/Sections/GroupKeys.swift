// Every key of a group. CONTRIBUTING.md says how to add one.

import Base
import Settings

enum GroupKeys {
  static var table: KeyTable<DraftGroup, GroupSettings> {
    var keys = KeyTable<DraftGroup, GroupSettings>()
    keys.add("virtual-addresses", since: Version(0, 1, 0), .affects(\.virtualAddresses))
    keys.add("virtual-addresses.track", since: Version(0, 1, 0), .sets(\.untracked) { $0.untracked })
    keys.add(
      "virtual-addresses.prefix-route",
      since: Version(0, 1, 0),
      .sets(\.withoutPrefixRoute) { $0.withoutPrefixRoute }
    )
    keys.add("virtual-addresses.label", since: Version(0, 5, 0), .sets(\.labels) { $0.labels })
    keys.add("virtual-addresses.preferred", since: Version(0, 5, 0), .sets(\.preferred) { $0.preferred })
    keys.add("priority", since: Version(0, 1, 0), .affects(\.priorities))
    keys.add("preempt", since: Version(0, 1, 0), .affects(\.preempt))
    keys.add("preempt-delay", since: Version(0, 1, 0), .affects(\.preemptDelay))
    keys.add("handover-only", since: Version(0, 2, 0), .sets(\.handoverOnly) { Set($0.mode.handoverOnly.map(\.value)) })
    keys.add("safety", since: Version(0, 1, 0), .affects(\.safety), .affects(\.isSafetyDefault))
    keys.add("probes", since: Version(0, 1, 0), .affects(\.probes))
    keys.add("require", since: Version(0, 2, 0), .sets(\.rule) { $0.rule })
    keys.add("when-all-fail", since: Version(0, 1, 0), .sets(\.whenAllFail) { $0.whenAllFail })
    keys.add("hooks", since: Version(0, 1, 0), .reads(.hooks, into: \.hooks))
    keys.add("run-hooks", since: Version(0, 5, 0), .reads(.runHooks, into: \.runHooks))
    keys.add("routes", since: Version(0, 1, 0), .sets(\.routes) { $0.routes.map(\.value) })
    keys.add("rules", since: Version(0, 1, 0), .sets(\.rules) { $0.rules.map(\.value) })
    keys.add("services", since: Version(0, 1, 0), .sets(\.services) { $0.services.map(\.specification) })
    keys.add("vrrp", since: Version(0, 1, 0), .sets(\.vrrp) { $0.router })
    keys.add("reset-connections", since: Version(0, 2, 0), .sets(\.resetsConnections) { $0.resetsConnections })
    keys.add("ride-through", since: Version(0, 3, 0), .affects(\.rideThrough), .affects(\.isRideThroughDefault))
    keys.add(
      "availability-target",
      since: Version(0, 1, 0),
      .reads(Reader<Double>.percentage, intoOptional: \.availabilityTarget)
    )
    keys.add("mode", since: Version(0, 2, 0), .affects(\.delivery.isAnycast))
    keys.add("bgp", since: Version(0, 2, 0), .affects(\.delivery.bgp))
    keys.add("drain", since: Version(0, 2, 0), .affects(\.delivery.drainOrOverlap))
    keys.add("provider", since: Version(0, 2, 0), .affects(\.delivery.provider))
    keys.add("health-port", since: Version(0, 2, 0), .affects(\.delivery.healthPort))
    keys.add("announce", since: Version(0, 1, 0), .affects(\.delivery.announcement))
    keys.add("on-conflict", since: Version(0, 1, 0), .affects(\.delivery.onConflict))
    keys.add("virtual-mac", since: Version(0, 1, 0), .affects(\.delivery.virtualMAC))
    keys.add("direct-return", since: Version(0, 1, 0), .affects(\.delivery.isDirectReturn))
    // These become part of `virtual-addresses`, `vrrp` and `virtual-mac`.
    keys.add("interface", since: Version(0, 1, 0))
    keys.add("protocol", since: Version(0, 1, 0))
    keys.add("virtual-router", since: Version(0, 1, 0))
    return keys
  }
}
