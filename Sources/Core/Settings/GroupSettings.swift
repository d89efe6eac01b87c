// The settings of one group.

import BGP
import Balancing
import Base
import Health
import VRRP

/// What is guaranteed when the network splits.
package enum Safety: String, Hashable, Codable, Sendable, CaseIterable {
  /// Every partition with a node serves the VIPs, so split brain is possible.
  case available
  /// Only the partition with a majority serves the VIPs.
  case quorum
}

/// What a master does about another host that has one of its addresses.
package enum ConflictRule: String, Hashable, Sendable, CaseIterable, Codable {
  /// It stays master and reports the conflict.
  case keep
  /// It gives the group up, and tries again later.
  case yield
}

/// Virtual addresses that move together.
package struct GroupSettings: Hashable, Codable, Sendable {
  /// The group's name, unique in the cluster.
  package var name: String
  /// The addresses that the master holds. Only a group with a provider may have none.
  package var virtualAddresses: [VirtualAddress]
  /// The VIPs that count as served even while their interfaces have no carrier.
  package var untracked: Set<VirtualAddress> = []
  /// The routes and policy rules that are installed with the VIPs.
  package var routes: [VirtualRoute] = []
  package var rules: [VirtualRule] = []
  /// The virtual services that the master balances over real servers.
  package var services: [ServiceSpecification] = []
  /// The VIPs that are added with `noprefixroute`.
  package var withoutPrefixRoute: Set<VirtualAddress> = []
  /// The labels of the IPv4 VIPs that have one.
  package var labels: [VirtualAddress: String] = [:]
  /// The IPv6 VIPs that are not deprecated, so that the host may pick them as source addresses.
  package var preferred: Set<VirtualAddress> = []
  /// Each node's priority, 1 to 254, in the order of `ClusterSettings.nodes`; nil for a node that takes no part.
  package var priorities: [Int?]
  /// Whether a higher-ranked node takes the group back when it returns.
  package var preempt: Bool
  /// How long a returning node must be healthy before it asks for the group.
  package var preemptDelay: Duration
  /// Whether a node that has just started gives IPVS `syncTime` to send it the connections, before it asks for the group.
  package var awaitsConnectionSync: Bool = false
  /// The probes of the local service.
  package var probes: [ProbeSpecification]
  /// The `require` rule over the probes; nil if each probe counts alone.
  package var rule: ProbeRule?
  /// Applies when the master's service is unhealthy and no live node is eligible.
  package var whenAllFail: WhenAllFail = .keep

  package enum WhenAllFail: String, Hashable, Sendable, CaseIterable, Codable {
    /// The master keeps the group.
    case keep
    /// The group is released, and the VIPs go down.
    case drop
  }
  /// The policy that 0.1.0 derived from the same file, if a role probe now changes it. The fingerprint still uses it.
  package var formerPolicy: FormerPolicy?

  package struct FormerPolicy: Hashable, Codable, Sendable {
    let preempt: Bool
    let whenAllFail: WhenAllFail

    package init(preempt: Bool, whenAllFail: WhenAllFail) {
      self.preempt = preempt
      self.whenAllFail = whenAllFail
    }
  }
  /// The VRRP settings, or nil if Baton's own election chooses the master.
  package var vrrp: RouterSettings?
  package var delivery: Delivery = .link(.init())
  /// The names of the nodes that become master only when the operator hands the group over to them.
  package var handoverOnly: Set<String> = []
  /// What is guaranteed when the network splits, and whether that is the default.
  package var safety = Safety.available
  package var isSafetyDefault = false
  /// Whether TCP connections are to be reset when the addresses have moved.
  package var resetsConnections = true
  /// How long a takeover is provisional, so that a briefly absent master gets the group back. Zero turns this off.
  package var rideThrough: Duration = .zero
  /// Whether the file leaves `rideThrough` to its default, so that its fingerprint is that of earlier releases.
  package var isRideThroughDefault = true
  /// The share of the time in which the VIPs should be served, in percent; nil for none. It decides nothing.
  package var availabilityTarget: Double?
  /// The programs that run before or after a change of state.
  package var hooks: [Hook: HookCommand] = [:]
  package var runHooks: RunHooks = .atOnce

  /// When the state hooks run.
  package enum RunHooks: String, Hashable, Sendable, CaseIterable, Codable {
    /// At every change of state.
    case atOnce = "at-once"
    /// Only when a move is final, so that a hiccup runs none.
    case whenFinal = "when-final"
  }

  package init(
    name: String,
    virtualAddresses: [VirtualAddress],
    priorities: [Int?],
    preempt: Bool,
    preemptDelay: Duration,
    probes: [ProbeSpecification]
  ) {
    self.name = name
    self.virtualAddresses = virtualAddresses
    self.priorities = priorities
    self.preempt = preempt
    self.preemptDelay = preemptDelay
    self.probes = probes
  }

  /// Whether only the host of a database's primary may have the addresses.
  package var followsPrimary: Bool { probes.need(under: rule) { $0.role == .primary } }
  /// Whether a master that has served longer stays when it meets a better one: failback is off, or has to wait.
  package var keepsMaster: Bool { !preempt || preemptDelay > .zero || awaitsConnectionSync }
  /// Routes and rules, in the order in which they are added.
  package var routing: [RoutingEntry] { routes.map(RoutingEntry.route) + rules.map(RoutingEntry.rule) }
  /// The interface that carries an address for its virtual MAC address; nil when it has none.
  package func virtualInterface(of address: VirtualAddress) -> VirtualInterface? {
    delivery.virtualMAC?.interface(of: address)
  }
  /// Everything that is installed with the VIPs.
  package var resources: [RoutingEntry] {
    virtualAddresses.compactMap(virtualInterface).uniqued().map(RoutingEntry.interface) + routing
      + services.flatMap(\.traffic).map(RoutingEntry.service)
  }
  /// The group's probes, and those of the servers of its services.
  package var allProbes: [ProbeSpecification] { probes + services.flatMap(\.servers).compactMap(\.probe) }
  /// Whether nodes probe each other's services.
  package var asksPeers: Bool { probes.contains { $0.peers != nil } }
  /// Identifies the list of probes. A heartbeat lists verdicts by position, so only a node whose probes have the same
  /// names in the same order can read them.
  package var probeList: WireID { WireID(name: probes.map(\.name).joined(separator: " ")) }

  /// The most probes a group may have: a heartbeat carries four bits for each in one 64-bit word.
  package static let maximumProbes = 16
  /// By default IPVS syncs every 50th packet of a connection, two seconds late. This suffices for one packet a second.
  package static let syncTime: Duration = .seconds(55)
}

extension GroupSettings {
  /// The settings that must be equal on all nodes. A new one is an `OptionalField`, so that older files keep their
  /// fingerprints. The order of probes counts, because a heartbeat lists their verdicts by position.
  func fingerprintFields(among nodes: [NodeSettings]) -> Fields {
    let labelFields: [Fields] = labels.map { Fields($0.key, $0.value) }
    return Fields(
      name,
      virtualAddresses,
      Unordered(zip(nodes, priorities).map { Fields($0.name, $1) }),
      formerPolicy?.preempt ?? preempt,
      preemptDelay,
      probes,
      rule,
      (formerPolicy?.whenAllFail ?? whenAllFail).rawValue,
      Unordered(hooks.map { Fields($0.key.rawValue, $0.value) }),
      OptionalField("safety", safety.rawValue, isUsed: safety != .available && !isSafetyDefault),
      OptionalField("vrrp", vrrp?.canonical ?? [], isUsed: vrrp != nil),
      OptionalField("on-conflict", delivery.onConflict.rawValue, isUsed: delivery.onConflict != .keep),
      OptionalField("announce", delivery.announcement, isUsed: delivery.announcement != AnnouncementSettings()),
      OptionalField("direct-return", true, isUsed: delivery.isDirectReturn),
      OptionalField("reset-connections", false, isUsed: !resetsConnections),
      OptionalField("drain", delivery.writtenDrain ?? .zero, isUsed: delivery.writtenDrain != nil),
      OptionalField("ride-through", rideThrough, isUsed: !isRideThroughDefault),
      OptionalField("run-hooks", runHooks.rawValue, isUsed: runHooks != .atOnce),
      OptionalField("health-port", Int(delivery.healthPort ?? 0), isUsed: delivery.healthPort != nil),
      OptionalField("track", Unordered(Array(untracked)), isUsed: !untracked.isEmpty),
      OptionalField("routing", routing.map(\.description), isUsed: !routing.isEmpty),
      OptionalField("services", Unordered(services), isUsed: !services.isEmpty),
      OptionalField(
        "prefix-route",
        Unordered(Array(withoutPrefixRoute)),
        isUsed: !withoutPrefixRoute.isEmpty
      ),
      OptionalField("label", Unordered(labelFields), isUsed: !labels.isEmpty),
      OptionalField("preferred", Unordered(Array(preferred)), isUsed: !preferred.isEmpty),
      OptionalField("virtual-mac", delivery.virtualMAC?.description ?? "", isUsed: delivery.virtualMAC != nil),
      OptionalField("mode", "anycast", isUsed: delivery.isAnycast),
      OptionalField("bgp", delivery.bgp?.communities.map(\.description) ?? [], isUsed: delivery.bgp != nil),
      OptionalField("provider", delivery.provider, isUsed: delivery.provider != nil),
      OptionalField("handover-only", handoverOnly.sorted(), isUsed: !handoverOnly.isEmpty)
    )
  }
}

extension GroupSettings {
  /// Whether a takeover runs a program that may promote a replica.
  package var mayPromote: Bool { delivery.provider != nil || hooks[.master] != nil || hooks[.beforePromote] != nil }
}
