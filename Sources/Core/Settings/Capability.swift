// What each delivery and election rules out. The configuration's refusals and the daemon's behaviour follow this table, and a test
// compares it with the one in Docs/Reference/Configuration.md.

import Health

/// An ability of a group on a link with Baton's own election.
package enum Capability: CaseIterable, Sendable {
  case ping, reset, hold, drain, quorum
  case announce, virtualMAC, conflictRule, preemption, manualMoves, keepUnhealthy
}

/// A delivery or election that costs a group some capabilities. The raw value is how the file says it.
package enum GroupTrait: String, CaseIterable, Sendable {
  case vrrp = "protocol: vrrp"
  case anycast = "mode: anycast"
  case bgp, provider
  case healthPort = "health-port"
  case directReturn = "direct-return"

  /// Why a group with this trait lacks a capability; nil if the trait allows it.
  package func obstacle(to capability: Capability) -> String? {
    switch (self, capability) {
    case (_, .ping): "an answer from the VIP does not show that the master is alive"

    case (.vrrp, .hold): "VRRP has no handover that could return the group"
    case (.vrrp, .drain): "VRRP has no handover in which two nodes could agree on a drain"
    case (.vrrp, .quorum): "VRRP has no quorum"
    case (.vrrp, .conflictRule): "VRRP resolves address conflicts itself"
    case (.vrrp, .manualMoves): "VRRP elects a master without asking the operator"
    case (.vrrp, .keepUnhealthy): "VRRP does not carry the health of other routers"

    case (.anycast, .reset):
      "with `mode: anycast`, the routers decide where a connection goes, and Baton leaves it alone"
    case (.anycast, .hold): "an anycast group has no master to return to"
    case (.anycast, .quorum), (.anycast, .preemption), (.anycast, .manualMoves):
      "with `mode: anycast`, every healthy node serves and nobody is elected"
    case (.anycast, .announce), (.anycast, .virtualMAC), (.anycast, .conflictRule),
      (.bgp, .announce), (.bgp, .virtualMAC), (.bgp, .conflictRule):
      "with `\(rawValue)`, clients follow routes, and Baton uses neither ARP nor neighbour discovery"

    case (.provider, .drain):
      "with `provider`, the cloud delivers a VIP to one host, so no connection can finish on the old master"
    case (.provider, .virtualMAC), (.provider, .conflictRule):
      "with `provider`, the cloud decides where an address is, and ARP says nothing about it"

    case (.healthPort, .drain): "the balancer decides where open connections go, so Baton cannot drain them"
    case (.healthPort, .virtualMAC), (.healthPort, .conflictRule):
      "with `health-port`, a balancer decides where traffic goes, and ARP says nothing about it"

    case (.directReturn, .reset): "with `direct-return`, connections survive a move and are never reset"
    case (.directReturn, .hold): "balanced connections end on the real servers, where Baton cannot hold them"
    case (.directReturn, .drain): "with `direct-return`, connections survive a move anyway"
    case (.directReturn, .virtualMAC):
      "`virtual-mac` and `direct-return` exclude each other: a balancer finds real servers by their own MAC addresses"

    default: nil
    }
  }
}

extension GroupSettings {
  package static let defaultRideThrough: Duration = .seconds(3)

  private func has(_ trait: GroupTrait) -> Bool {
    switch trait {
    case .vrrp: vrrp != nil
    case .anycast: delivery.isAnycast
    case .bgp: delivery.bgp != nil
    case .provider: delivery.provider != nil
    case .healthPort: delivery.healthPort != nil
    case .directReturn: delivery.isDirectReturn
    }
  }

  func obstacle(to capability: Capability) -> String? {
    for trait in GroupTrait.allCases where has(trait) {
      if let obstacle = trait.obstacle(to: capability) { return obstacle }
    }
    return nil
  }

  package func supports(_ capability: Capability) -> Bool { obstacle(to: capability) == nil }

  /// Whether a backup pings the VIPs before a takeover. With a quorum, the votes decide.
  package var isPingable: Bool { safety == .available && supports(.ping) }

  package var isResetting: Bool { resetsConnections && supports(.reset) && !virtualAddresses.isEmpty }

  /// Whether moving twice is harmless: no hook or provider acts on a move before it is final.
  package var mayMoveTwice: Bool { (hooks.isEmpty || runHooks == .whenFinal) && !has(.provider) }

  /// Why the group cannot ride through a hiccup; nil if it can.
  package func obstacleToRideThrough(isGated: Bool) -> String? {
    if let obstacle = obstacle(to: .hold) { return obstacle }
    if probes.contains(where: \.kind.asksRole) { return "the database's role decides where the group belongs" }
    if !services.isEmpty { return GroupTrait.directReturn.obstacle(to: .hold) }
    return isGated ? nil : "holding connections needs nf_tables, and the gate is off"
  }
}
