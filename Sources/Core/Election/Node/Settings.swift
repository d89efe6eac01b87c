// What the operator decided, as values: the same on every node of a cluster except for which node is "here".
//
// Nodes, groups, probes and paths are referred to by their position in these arrays, which keeps the hot path free of
// look-ups; on the wire they go by a hash of their name, so that two nodes need not list them in the same order.

import Balancing
import Base
import Health
import VRRP

/// One host of the cluster.
package struct NodeSettings: Hashable, Codable, Sendable {
  /// The node's name, unique in the cluster.
  package var name: String
  /// Where its heartbeats come from and go to. The n-th addresses of two nodes make their n-th path.
  package var addresses: [IPAddress]
  /// The addresses that the host itself has in their place, where something in between translates them; none where it has
  /// those of `addresses`.
  package var bind: [IPAddress]
  /// What the host calls interfaces that the groups name otherwise, by the groups' names.
  package var interfaces: [String: String] = [:]
  /// Whether it votes and serves nothing.
  package var isWitness = false

  package init(name: String, addresses: [IPAddress], bind: [IPAddress] = []) {
    self.name = name
    self.addresses = addresses
    self.bind = bind
  }

  /// The addresses that its sockets are bound to, one for each path.
  package var boundAddresses: [IPAddress] { bind.isEmpty ? addresses : bind }

  /// The first address of a family; nil when it has none.
  package func address(of family: IPAddress.Family) -> IPAddress? { addresses.first { $0.family == family } }
}

/// Virtual addresses that move together.
package struct GroupSettings: Hashable, Codable, Sendable {
  /// The group's name, unique in the cluster.
  package var name: String
  /// The addresses that the master holds; at least one.
  package var virtualAddresses: [VirtualAddress]
  /// Those of them that count as served even while their interfaces have no carrier.
  package var untracked: Set<VirtualAddress> = []
  /// What a host has besides them while it has any: routes, and rules that say who goes by them.
  package var routes: [VirtualRoute] = []
  package var rules: [VirtualRule] = []
  /// What the host that has the addresses spreads over other servers.
  package var services: [ServiceSpecification] = []
  /// Those of the addresses whose network is never reached through their interface on their account.
  package var withoutPrefixRoute: Set<VirtualAddress> = []
  /// The MAC address at which neighbours find the addresses, whoever has them; nil for that of each host.
  package var virtualMAC: VirtualMAC?
  /// Each node's priority, 1 to 254, in the order of `Settings.nodes`; nil for a node that takes no part.
  package var priorities: [Int?]
  /// Whether a higher-ranked node takes the group back when it returns.
  package var preempt: Bool
  /// How long a returning node must be healthy before it asks for the group.
  package var preemptDelay: Duration
  /// The probes of the local service.
  package var probes: [ProbeSpecification]
  /// What must hold among probes; nil when each speaks for itself.
  package var rule: ProbeRule?
  /// What a master does whose service is sick while no live node may hold the group.
  package var whenAllFail: WhenAllFail = .keep

  /// What becomes of a group whose service is sick everywhere.
  package enum WhenAllFail: String, Hashable, Sendable, CaseIterable, Codable {
    /// It stays where it is.
    case keep
    /// It is given up, and nobody answers.
    case drop
  }
  /// How VRRP elects the master, in place of the nodes; nil where they do.
  package var vrrp: RouterSettings?
  /// What is guaranteed when the network splits, and whether that is so because nobody has said anything.
  package var safety = Safety.available
  package var isSafetyDefault = false
  /// What a master does about another host that has one of the addresses.
  package var onConflict: ConflictRule = .keep
  /// How the neighbours are told where the addresses are.
  package var announcement = AnnouncementSettings()
  /// Whether hosts are real servers of a balancer that lets them answer directly: they have the addresses on `lo` as well.
  package var isDirectReturn = false
  /// The share of the time in which somebody should answer, in percent; nil for none. It decides nothing.
  package var availabilityTarget: Double?
  /// The programs that hear of changes or are asked before them.
  package var hooks: [Hook: HookCommand] = [:]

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

  /// Whether a master that has served longer stays when it meets a better one: taking back is off, or has to wait.
  var keepsMaster: Bool { !preempt || preemptDelay > .zero }
  /// Routes and rules, in the order in which they are added.
  package var routing: [RoutingEntry] { routes.map(RoutingEntry.route) + rules.map(RoutingEntry.rule) }
  /// The interface that carries an address for its virtual MAC address; nil when it has none.
  package func virtualInterface(of address: VirtualAddress) -> VirtualInterface? {
    virtualMAC?.interface(of: address)
  }
  /// All that a host has with the addresses.
  package var resources: [RoutingEntry] {
    virtualAddresses.compactMap(virtualInterface).uniqued().map(RoutingEntry.interface) + routing
      + services.flatMap(\.traffic).map(RoutingEntry.service)
  }
  /// The group's probes, and those of the servers of its services.
  package var allProbes: [ProbeSpecification] { probes + services.flatMap(\.servers).compactMap(\.probe) }
  /// Whether nodes ask each other's services.
  var asksPeers: Bool { probes.contains { $0.peers != nil } }
  /// The identity of the list of probes: a word of verdicts goes by their position, so it can be read only by a node
  /// whose probes have the same names in the same order.
  package var probeList: WireID { WireID(name: probes.map(\.name).joined(separator: " ")) }

  /// The most probes a group may have: a heartbeat carries four bits for each in one 64-bit word.
  package static let maximumProbes = 16
}

/// A cluster as one of its nodes sees it.
package struct Settings: Hashable, Codable, Sendable {
  /// The cluster's name.
  package var cluster: String
  /// The time between two heartbeats, 5 ms to 60 s.
  package var interval: Duration
  /// The UDP port of heartbeats.
  package var port: UInt16
  /// Every node, this one included; all with the same number of addresses.
  package var nodes: [NodeSettings]
  /// This node's position in `nodes`.
  package var here: Int
  /// Whether the kernel closes a gate when the lease runs out.
  package var isGated = true
  /// Whether a node that hears no master pings the VIPs before it takes them. A file says so unless it says otherwise.
  package var pingsVIP: Bool = false
  /// How long a node that has just begun, or got its link back, only listens while it has not heard everybody.
  package var startupDelay: Duration = .zero
  /// How long an interface may be without a carrier before that counts.
  package var carrierDelay: Duration = .zero
  /// Who decides from outside of the cluster where the nodes alone are no majority; nil for nobody.
  package var arbiter: ArbiterSettings?
  /// How hosts tell each other of the connections that virtual services have; nil for not at all.
  package var serviceSync: ServiceSync?
  /// The groups, in the order of the configuration.
  package var groups: [GroupSettings]

  package init(
    cluster: String,
    interval: Duration,
    port: UInt16,
    nodes: [NodeSettings],
    here: Int,
    groups: [GroupSettings]
  ) {
    self.cluster = cluster
    self.interval = interval
    self.port = port
    self.nodes = nodes
    self.here = here
    self.groups = groups
  }

  /// The shortest and longest interval that a configuration may ask for.
  package static let intervalRange: ClosedRange<Duration> = .milliseconds(5)...(.seconds(60))
  /// The default time between two heartbeats.
  package static let defaultInterval: Duration = .milliseconds(100)
  /// The default UDP port.
  package static let defaultPort: UInt16 = 7112

  /// Whether other settings have the same addresses in the same groups.
  func hasSameGroups(as other: Settings) -> Bool {
    groups.count == other.groups.count
      && groups.indices.allSatisfy {
        groups[$0].name == other.groups[$0].name && groups[$0].virtualAddresses == other.groups[$0].virtualAddresses
      }
  }

  /// The groups that this node may hold.
  package var ownGroups: [GroupSettings] { groups.filter { $0.priorities[here] != nil } }
  /// All that this host may have with the addresses of its groups.
  package var resources: [RoutingEntry] {
    groups.flatMap(\.resources) + (serviceSync.map { [.sync($0)] } ?? [])
  }
  /// The exchange of connections on an interface; nil where no other node could take one over.
  package func serviceSync(on interface: String) -> ServiceSync? {
    let group = ownGroups.first { !$0.services.isEmpty && !peers(in: $0).isEmpty }
    return group?.virtualAddresses.first.map { address in
      // Each cluster has its own id, as far as 255 go.
      ServiceSync(on: interface, id: UInt8(clusterID % 255) + 1, family: address.address.family)
    }
  }
  /// Whether any group needs a majority.
  package var hasQuorum: Bool { groups.contains { $0.safety == .quorum } }
  /// The virtual addresses for which a host needs a majority.
  package var electedAddresses: Set<VirtualAddress> {
    Set(groups.filter { $0.safety == .quorum }.flatMap(\.virtualAddresses))
  }
  /// How many votes are a majority.
  package var majority: Int { (nodes.count + arbiterVotes) / 2 + 1 }
  /// How many virtual addresses all groups have.
  package var addressCount: Int { groups.reduce(0) { $0 + $1.virtualAddresses.count } }
  /// How long the kernel keeps an address that nobody refreshes.
  package var addressLifetime: AddressLifetime {
    AddressLifetime(interval: interval, isGated: isGated, addresses: addressCount)
  }
  /// This node.
  package var node: NodeSettings { nodes[here] }
  /// The positions in `nodes` of all others.
  package var peers: [Int] { nodes.indices.filter { $0 != here } }
}
