// Refuses the keys of a group that its delivery or election rules out, by the table in `GroupTrait`.

import Settings

/// The traits of a group as written, which may contradict each other.
struct GroupTraits {
  private let all: [GroupTrait]

  private static let keys: KeyValuePairs<String, Capability> = [
    GroupKey.announce: .announce, GroupKey.virtualMAC: .virtualMAC, GroupKey.safety: .quorum,
    GroupKey.preempt: .preemption,
    GroupKey.preemptDelay: .preemption, GroupKey.whenAllFail: .keepUnhealthy, GroupKey.onConflict: .conflictRule,
    GroupKey.handoverOnly: .manualMoves, GroupKey.resetConnections: .reset,
  ]

  private static let waysOutOfVRRP: [Capability: String] = [
    .quorum: "remove it: `baton status` calls it `vrrp`",
    .keepUnhealthy: "remove it: an unhealthy host always releases the group",
  ]

  init(_ map: MappingReader, _ election: ElectionProtocol?, _ mode: ModeKeys, isDirectReturn: Bool) {
    all = GroupTrait.allCases.filter { trait in
      switch trait {
      case .vrrp: election == .vrrp
      case .anycast: mode.isAnycast
      case .bgp: mode.bgp != nil
      case .provider: map.has(GroupKey.provider)
      case .healthPort: map.has(GroupKey.healthPort)
      case .directReturn: isDirectReturn
      }
    }
  }

  func contains(_ trait: GroupTrait) -> Bool { all.contains(trait) }

  var isInCloud: Bool { contains(.provider) || contains(.healthPort) }

  /// The first trait that rules a capability out.
  func obstacle(to capability: Capability) -> (trait: GroupTrait, cause: String)? {
    all.lazy.compactMap { trait in trait.obstacle(to: capability).map { (trait, $0) } }.first
  }

  func rejectKeys(in map: MappingReader, isDrainOff: Bool) {
    for (key, capability) in Self.keys {
      // `direct-return` allows its keys with the value `false`, so their readers refuse the other values.
      guard let (trait, cause) = obstacle(to: capability), trait != .directReturn else { continue }
      map.reject([key], because: cause, (trait == .vrrp ? Self.waysOutOfVRRP[capability] : nil) ?? "remove it")
    }
    if !isDrainOff, case (.provider, let cause)? = obstacle(to: .drain) {
      map.reject([GroupKey.drain], because: cause, "remove it")
    }
    guard let routed = all.first(where: { $0 == .anycast || $0 == .bgp }) else { return }
    for trait in all { reject(trait, beside: "`\(routed.rawValue)`", in: map) }
  }

  /// Routes exclude every other delivery, and VRRP.
  private func reject(_ trait: GroupTrait, beside routes: String, in map: MappingReader) {
    let either = "remove one of them"
    switch trait {
    case .anycast, .bgp: break
    case .vrrp:
      map.reject(
        [GroupKey.electionProtocol],
        because: "VRRP moves addresses on one link, and excludes \(routes)",
        either
      )
    case .provider:
      map.reject(
        [GroupKey.provider],
        because: "with \(routes), routers find the VIPs, and no cloud has to move them",
        either
      )
    case .healthPort:
      guard let port = map.located(GroupKey.healthPort, .healthPort) else { return }
      let cause = "with \(routes), routers find the VIPs, and no balancer has to"
      map.subject.diagnostics.error(at: port.position, "`health-port` in \(map.subject.name): \(cause)", either)
    case .directReturn:
      map.reject(
        [GroupKey.directReturn],
        because: "a real server keeps the VIP on `lo` at all times, and with \(routes) Baton adds and removes it",
        "run the real servers on other hosts, and remove it"
      )
    }
  }

  /// Reports the keys that mean nothing without `virtual-addresses`.
  func rejectKeysWithoutAddresses(in map: MappingReader) {
    let keys: [String] = [
      GroupKey.interface, GroupKey.routes, GroupKey.rules, GroupKey.services, GroupKey.announce, GroupKey.directReturn,
      GroupKey.resetConnections,
    ]
    map.reject(
      keys + (contains(.vrrp) ? [GroupKey.electionProtocol] : []),
      because: "it needs an address on the host, and the group has no `virtual-addresses`",
      "remove it, or add `virtual-addresses`"
    )
  }
}

extension DraftGroup {
  /// Leaves out the keys that do not apply, which have been refused.
  var delivery: Delivery {
    if mode.isAnycast { return .anycast(mode.bgp?.value, overlap: drain?.value) }
    if let bgp = mode.bgp { return .routed(bgp.value, overlap: drain?.value) }
    let (announcement, isDirectReturn) = (announcement?.value ?? .init(), traits.contains(.directReturn))
    if traits.isInCloud {
      var cloud = Delivery.Cloud(announcement: announcement, isDirectReturn: isDirectReturn)
      (cloud.provider, cloud.healthPort) = (provider?.settings, healthPort?.value)
      return .cloud(cloud)
    }
    var link = Delivery.Link(announcement: announcement, isDirectReturn: isDirectReturn)
    (link.virtualMAC, link.onConflict, link.drain) = (settledVirtualMAC, onConflict, drain?.value)
    if isDrainOff { link.defaultDrain = .off }
    return .link(link)
  }
}
