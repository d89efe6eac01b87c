// One group as one node sees it. Part of StatusReport's schema; `baton status GROUP --json` prints exactly this.

package struct GroupReport: Codable, Hashable, Sendable {
  /// The states that are shown to operators.
  package enum State: String, Codable, Hashable, Sendable, CaseIterable {
    /// Listening, before taking part.
    case initial = "init"
    /// Ready to take over.
    case backup
    /// Holding the addresses, or about to.
    case master
    /// Its probes or links make it ineligible.
    case fault
    /// Voting, and never holding them.
    case witness
  }

  /// How many nodes serve a group at a time.
  package enum Mode: String, LenientWord {
    /// The one that is elected.
    case failover
    /// All that are healthy. Each of them is in the state `master`.
    case anycast

    package static var standIn: Mode { .failover }
  }

  /// The guarantee during a network partition.
  package struct Safety: OpenWord {
    package static let available = Self(rawValue: "available")
    package static let quorum = Self(rawValue: "quorum")
    package static let vrrp = Self(rawValue: "vrrp")

    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }
  }

  /// The manual handover by which the master has the group.
  package struct ManualHandover: Codable, Hashable, Sendable {
    /// A handover to this node ends the manual handover.
    package var failbackTo: String

    package init(failbackTo: String) { self.failbackTo = failbackTo }
  }

  package var name: String
  /// The reporting node's own state.
  package var state: State
  /// The name of the node that holds the group, or the address of a router that VRRP has elected; nil when none is known to.
  /// With anycast, one of those that serve: the reporting node if it does.
  @Nullable package var master: String?
  /// The fencing token: rises by one with every change of master.
  package var term: UInt64
  /// The reporting node's configured priority, 1 to 254; 0 when it takes no part.
  package var priority: Int
  /// The same after the weights of failing probes.
  package var effectivePriority: Int
  /// The addresses that move together.
  package var virtualAddresses: [VirtualAddressReport]
  /// Why the reporting node entered its state.
  package var reason: String
  /// Since when it is in that state.
  package var since: Timestamp
  /// Whether a higher-ranked node takes the group back when it returns.
  package var preempt: Bool
  /// What is guaranteed when the network splits: with `available` each side may have a master, with `quorum` only one that has a
  /// majority. `vrrp` is like `available`, and anybody on the link may claim to be master.
  package var safety: Safety
  /// The state of the votes; nil if the master needs none.
  @Nullable package var votes: VoteReport?
  /// What each node says of itself, in the order of the configuration; nodes that take no part are left out.
  package var nodes: [GroupNodeReport]
  /// What is wrong with the addresses on the reporting node, a sentence each.
  package var warnings: [String]
  /// The probes of the service on the reporting node.
  package var probes: [ProbeReport]
  /// Its hooks on the reporting node; nil when there are none.
  @Nullable package var hooks: [HookReport]?
  /// In percent; nil if not configured.
  @Nullable package var availabilityTarget: Double?
  /// Whether the VIPs answer pings though no master is heard.
  package var heartbeatsBlocked: Bool
  /// The MAC address of the unknown host to which the node leaves the VIPs, since it has heard no peer yet.
  @Nullable package var unknownHolder: String? = nil
  /// A service on the reporting node that needs `ip_nonlocal_bind`, or may, with the remedy.
  @Nullable package var bindProblem: String? = nil
  /// Its TCP connections; nil where they are not reset.
  @Nullable package var connections: ConnectionsReport?
  /// Its health port on the reporting node; nil where it has none.
  @Nullable package var healthPort: HealthPortReport? = nil
  package var mode: Mode = .failover
  /// The move that waits for `baton handover`; nil when there is none.
  @Nullable package var pendingMove: PendingMoveReport? = nil
  /// Nil without such a list, and while each node follows its own file.
  @Nullable package var handoverOnly: HandoverOnlyReport? = nil
  /// The cloud's view; nil without `provider`.
  @Nullable package var provider: ProviderReport? = nil
  /// Nil where ride-through is off.
  @Nullable package var rideThrough: RideThroughReport? = nil
  /// The nodes whose database is primary; nil unless the group follows one, and empty in a cluster with several writers.
  @Nullable package var primaries: [String]? = nil
  /// Whether there have been several primaries for longer than a switchover takes.
  @Nullable package var primaryConflict: Bool? = nil
  @Nullable package var stopObstacle: StopObstacle? = nil
  /// The configured `drain`, or 0.
  package var drainMilliseconds: Int64 = 0
  /// Nil without a manual handover, and with VRRP, where the master cannot track one.
  @Nullable package var manualHandover: ManualHandover? = nil
  /// The failures that follow the VIP.
  package var failurePatterns: [FailurePatternReport] = []
  /// The VIP interfaces that the reporting node checks.
  package var links: [LinkReport] = []
  /// Nil unless a standby has asked the master for a VIP in vain.
  @Nullable package var unansweredVIP: UnansweredVIPReport? = nil
  /// Empty while a host is known to serve the group.
  package var obstacles: [ObstacleReport] = []

  package var isAnycast: Bool { mode == .anycast }
  /// The finding that a VIP answers no ARP or neighbour discovery. An unanswered ping alone proves nothing.
  package var unreachableVIP: UnansweredVIPReport? { unansweredVIP?.pingOnly == false ? unansweredVIP : nil }
  /// The nodes that say they serve it.
  package var servers: [String] { nodes.filter { $0.state == .master }.map(\.node) }

  /// The nodes in the backup state that meet a condition, best first.
  func backups(where isWanted: (GroupNodeReport) -> Bool) -> [GroupNodeReport] {
    guard !isAnycast else { return [] }
    // Positions are sorted, because a node's report is expensive to copy.
    let places: [Int] = nodes.indices.filter {
      nodes[$0].state == .backup && nodes[$0].node != master && isWanted(nodes[$0])
    }
    return places.sorted { nodes[$0].order < nodes[$1].order }.map { nodes[$0] }
  }

  package init(
    name: String,
    state: State,
    master: String?,
    term: UInt64,
    priority: Int,
    effectivePriority: Int,
    virtualAddresses: [VirtualAddressReport],
    reason: String,
    since: Timestamp,
    preempt: Bool,
    safety: Safety,
    votes: VoteReport? = nil,
    nodes: [GroupNodeReport],
    warnings: [String] = [],
    probes: [ProbeReport],
    hooks: [HookReport]? = nil,
    availabilityTarget: Double? = nil,
    heartbeatsBlocked: Bool = false,
    connections: ConnectionsReport? = nil
  ) {
    self.connections = connections
    self.heartbeatsBlocked = heartbeatsBlocked
    self.availabilityTarget = availabilityTarget
    self.name = name
    self.state = state
    self.master = master
    self.term = term
    self.priority = priority
    self.effectivePriority = effectivePriority
    self.virtualAddresses = virtualAddresses
    self.reason = reason
    self.since = since
    self.preempt = preempt
    self.safety = safety
    self.votes = votes
    self.nodes = nodes
    self.warnings = warnings
    self.probes = probes
    self.hooks = hooks
  }
}

/// One virtual address on the reporting node.
package struct VirtualAddressReport: Codable, Hashable, Sendable {
  /// The address, such as `10.0.0.5`.
  package var address: String
  /// Its prefix length, such as 24.
  package var prefixLength: Int
  /// The interface that carries it.
  package var interface: String
  /// Whether the kernel of the reporting node has it now.
  package var present: Bool
  /// The MAC address at which neighbours find it on whatever node; nil for that of the node's interface.
  @Nullable package var virtualMAC: String?
  /// Whether the master's configuration lacks this VIP.
  package var unserved: Bool
  /// Whether the reporting node announces it to at least one router; nil in a group without `bgp`.
  @Nullable package var announced: Bool? = nil

  package init(
    address: String,
    prefixLength: Int,
    interface: String,
    present: Bool,
    virtualMAC: String? = nil,
    unserved: Bool = false
  ) {
    self.unserved = unserved
    self.virtualMAC = virtualMAC
    self.address = address
    self.prefixLength = prefixLength
    self.interface = interface
    self.present = present
  }
}

/// Consecutive addresses of one family, including both ends.
package struct AddressRangeReport: Codable, Hashable, Sendable {
  package var first: String
  package var last: String

  package init(first: String, last: String) { (self.first, self.last) = (first, last) }
}

/// What one node says of itself in one group.
package struct GroupNodeReport: Codable, Hashable, Sendable {
  /// The role of a database.
  package struct Role: OpenWord {
    package static let primary = Self(rawValue: "primary")
    package static let replica = Self(rawValue: "replica")

    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }
  }

  package var node: String
  /// Its state; nil when it is not heard.
  @Nullable package var state: GroupReport.State?
  /// Its configured priority.
  package var priority: Int
  /// The same after the weights of failing probes; nil when it is not heard.
  @Nullable package var effectivePriority: Int?
  /// Whether it may hold the group; nil when it is not heard.
  @Nullable package var eligible: Bool?
  /// How many of the addresses it cannot serve; nil when it is not heard.
  @Nullable package var lacking: Int?
  /// The highest term that it knows; nil when it is not heard.
  @Nullable package var term: UInt64?
  /// What its probes found, in the order of the configuration.
  package var probes: [PeerProbeReport]
  /// The results of the reporting node's probes of this node's service; nil if it runs none.
  @Nullable package var found: [PeerProbeReport]?
  /// The group's addresses that this node has in a group of another name, as a text; nil when there are none.
  @Nullable package var elsewhere: String?
  /// The master's VIPs that this node's configuration lacks, as a text; nil when there are none.
  @Nullable package var missingAddresses: String?
  /// The same VIPs for programs; nil also when it is unknown which they are, and from 0.5.0.
  @Nullable package var missingRanges: [AddressRangeReport]? = nil
  /// Whether it would preempt but for a manual handover; nil when it is not heard.
  @Nullable package var failbackHeld: Bool?
  /// For how many more seconds its failback is damped; nil when it is not.
  @Nullable package var failbackDampedSeconds: Int? = nil
  /// Whether it would take the group although all nodes are unhealthy; nil when it is not heard.
  @Nullable package var standsByUnhealthy: Bool? = nil
  /// Whether a stall, a hook's grace or `debounce` excuses a failure there; nil when it is not heard.
  @Nullable package var excusesFailure: Bool? = nil
  /// Whether it is master, a hook runs there, and no probe tests the service; nil when it is not heard.
  @Nullable package var awaitsHook: Bool? = nil
  /// Whether its service is full; nil when it is not heard.
  @Nullable package var full: Bool? = nil
  /// The connections that it still serves as former master; nil when it does not drain.
  @Nullable package var draining: DrainingReport?
  /// The connections that it has reset in the last seconds despite `drain`; nil if there are none.
  @Nullable package var drainLoss: DrainLossReport? = nil
  /// Why it would not take the group over; nil for a master or a standby.
  @Nullable package var noStandbyReason: String? = nil
  /// The hooks whose last run failed there; nil when it is not heard.
  @Nullable package var failedHooks: [String]? = nil
  /// Whether its provider fails; nil without `provider`, and when it is not heard.
  @Nullable package var providerFails: Bool? = nil
  /// Whether `before-promote`, `master` or the provider cannot run there; nil when it is not heard.
  @Nullable package var lacksPrograms: Bool? = nil
  /// A VIP whose clients it does not forward to a container's published port; nil if none is known.
  @Nullable package var unforwardedVIP: String? = nil
  /// Whether it is master, and the cloud is not known to point at it yet; nil without a provider.
  @Nullable package var awaitsCloud: Bool? = nil
  /// For how many of the addresses it has no BGP session; nil when it is not heard, and in a group without `bgp`.
  @Nullable package var unrouted: Int? = nil
  /// How many of its BGP sessions it has and lacks; nil where the election does not compare them.
  @Nullable package var establishedSessions: Int? = nil
  @Nullable package var missingSessions: Int? = nil
  /// Whether it is fit, and would take the group by `baton handover` alone; nil when it is not heard.
  @Nullable package var awaitsHandover: Bool? = nil
  /// The role of its database, `primary` or `replica`, where only that keeps it from the group; else nil.
  @Nullable package var otherRole: Role? = nil
  /// The node whose database was promoted after this node's; nil when none is known to.
  @Nullable package var supersededBy: String? = nil
  /// Its place in the election order, from 1; nil if it could not hold the group.
  @Nullable package var rank: Int? = nil
  /// When the reporting node last knew it as master; nil while it is master, without a record, and with anycast.
  @Nullable package var lastServed: Timestamp? = nil

  /// How many VIPs clients could not reach on this node.
  var unreachable: Int { (lacking ?? 0) + (unrouted ?? 0) }
  /// Sorts the best node first. VIPs and priority decide among those without a rank, such as replicas.
  var order: (Int, Int, Int) { (rank ?? .max, unreachable, -(effectivePriority ?? 0)) }

  package init(
    node: String,
    state: GroupReport.State?,
    priority: Int,
    effectivePriority: Int?,
    eligible: Bool?,
    lacking: Int? = nil,
    term: UInt64?,
    probes: [PeerProbeReport],
    found: [PeerProbeReport]? = nil,
    elsewhere: String? = nil,
    missingAddresses: String? = nil,
    failbackHeld: Bool? = nil,
    draining: DrainingReport? = nil
  ) {
    self.draining = draining
    self.node = node
    self.state = state
    self.priority = priority
    self.effectivePriority = effectivePriority
    self.eligible = eligible
    self.lacking = lacking
    self.term = term
    self.probes = probes
    self.found = found
    self.elsewhere = elsewhere
    self.missingAddresses = missingAddresses
    self.failbackHeld = failbackHeld
  }
}
