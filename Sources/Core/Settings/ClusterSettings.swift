// What the operator decided, as values: the same on every node of a cluster except for which node is "here".
//
// Nodes, groups, probes and paths are referred to by their position in these arrays, which keeps the hot path free of
// look-ups; on the wire they go by a hash of their name, so that two nodes need not list them in the same order.

import BGP
import Balancing
import Base

/// One host of the cluster.
package struct NodeSettings: Hashable, Codable, Sendable {
  /// The node's name, unique in the cluster.
  package var name: String
  /// Where its heartbeats come from and go to. The n-th addresses of two nodes make their n-th path.
  package var addresses: [IPAddress]
  /// The addresses that the host itself has in their place, where something in between translates them; none where it
  /// has those of `addresses`.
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

/// A cluster as one of its nodes sees it.
package struct ClusterSettings: Hashable, Codable, Sendable {
  /// The cluster's name.
  package var cluster: String
  /// The time between two heartbeats, 5 ms to 60 s.
  package var interval: Duration
  /// How long this node may be silent before its groups move; nil where that follows from the interval. Each node has
  /// its own.
  package var timeout: Duration?
  /// Whether a group has lasting effects, and the file sets neither the timeout nor the interval.
  package var isPatient: Bool = false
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
  /// Breaks the tie where the nodes alone are no majority.
  package var arbiter: ArbiterSettings?
  /// How hosts tell each other of the connections that virtual services have; nil for not at all.
  package var serviceSync: ServiceSync?
  /// This node's BGP speaker; nil where it connects to no router.
  package var bgp: BGPSettings?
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

  /// This node's lease and detection time. With a timeout, heartbeats are sent more often than `timing.interval`
  /// announces.
  package var timing: Timing { Timing(interval: interval, timeout: timeout) }

  /// Whether other settings have the same addresses in the same groups.
  package func hasSameGroups(as other: ClusterSettings) -> Bool {
    groups.count == other.groups.count
      && groups.indices.allSatisfy {
        groups[$0].name == other.groups[$0].name && groups[$0].hasSameAddresses(as: other.groups[$0])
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
  package var addressLifetime: AddressLifetime {
    AddressLifetime(interval: timing.interval, isGated: isGated, addresses: addressCount)
  }
  /// This node.
  package var node: NodeSettings { nodes[here] }
  /// The positions in `nodes` of all others.
  package var peers: [Int] { nodes.indices.filter { $0 != here } }
}
