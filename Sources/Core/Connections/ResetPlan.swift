// Which VIPs have their connections reset.

import BGP
import Base
import Settings

/// The VIPs of the groups that reset connections.
package struct ResetPlan: Sendable {
  package struct Target: Sendable {
    package let group: String
    package let address: VirtualAddress
    /// The ports of virtual services, whose connections survive a move. Nil for all: a firewall mark may select any.
    let balancedPorts: Set<UInt16>?
    /// Whether a hook or a balancer may have to move the VIP, as in a cloud, so that traffic follows much later.
    let isMovedByHook: Bool
    /// Whether a provider moves it, which says when the cloud has followed.
    let isMovedByProvider: Bool
    /// For a VIP that is announced by BGP, how long routers may keep a dead holder's route; nil for one on a LAN.
    let holdTime: Duration?
    let rideThrough: Duration
    let drainsByDefault: Bool

    /// The pauses between the rounds of tickles.
    var pauses: [Duration] {
      if let holdTime { return TickleQueue.pausesForRouters(holdTime: holdTime) }
      if isMovedByProvider { return TickleQueue.pausesForCloud }
      return isMovedByHook ? TickleQueue.pausesForHook : TickleQueue.pauses
    }

    /// How long a master may need to finish its rounds, with a margin for the transfer of the list.
    var retention: Duration { pauses.reduce(rideThrough + .seconds(5), +) }

    /// Whether a connection that has no socket here may belong to a virtual service.
    func isBalanced(_ flow: Flow) -> Bool { balancedPorts?.contains(flow.port) ?? true }
  }

  package private(set) var targets: [IPAddress: Target] = [:]

  package init() {}

  package init(_ settings: ClusterSettings) {
    let holdTime: Duration = settings.bgp?.peers.map(\.holdTime).max() ?? BGPPeer.defaultHoldTime
    for group in settings.groups where group.isResetting {
      let traffic: [ServiceTraffic] = group.services.flatMap(\.traffic)
      var ports: [IPAddress: Set<UInt16>] = [:]
      for case .port(let port, let address, .tcp) in traffic { ports[address, default: []].insert(port) }
      let hasMark: Bool = traffic.contains { if case .mark = $0 { true } else { false } }
      for virtual in group.virtualAddresses {
        targets[virtual.address] = Target(
          group: group.name,
          address: virtual,
          balancedPorts: hasMark ? nil : ports[virtual.address] ?? [],
          isMovedByHook: group.hooks[.master] != nil || group.delivery.healthPort != nil,
          isMovedByProvider: group.delivery.provider != nil,
          holdTime: group.delivery.isRouted ? holdTime : nil,
          rideThrough: group.rideThrough,
          drainsByDefault: group.delivery.drainsByDefault
        )
      }
    }
    // A list names no interface, so it could not tell the connections of one such VIP from those of its twin.
    var seen: Set<IPAddress> = []
    for virtual in settings.groups.lazy.flatMap(\.virtualAddresses) where virtual.address.isLinkLocal {
      if !seen.insert(virtual.address).inserted { targets[virtual.address] = nil }
    }
  }

  func covers(_ address: IPAddress) -> Bool { targets[address] != nil }

  func drainsByDefault(_ address: IPAddress) -> Bool { targets[address]?.drainsByDefault == true }

  /// Whether ARP or neighbour discovery shows who has a VIP. No host answers for a routed VIP, whose clients are reset
  /// only if the routers send them here. A cloud answers for any host.
  func isOnLink(_ address: IPAddress) -> Bool {
    targets[address].map { $0.holdTime == nil && !$0.isMovedByProvider } ?? false
  }

  func groups(of addresses: some Sequence<IPAddress>) -> Set<String> {
    Set(addresses.compactMap { targets[$0]?.group })
  }
}
