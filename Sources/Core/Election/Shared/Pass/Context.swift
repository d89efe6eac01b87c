import Base
import Heartbeats
import Settings

/// A snapshot of the node-wide facts that a group's state machine reads.
package struct Context: Sendable {
  package var now: Instant
  package var members: Members
  /// The status of each node, by its index in the configuration. The entry at this node's own index is a placeholder.
  package var peers: [PeerStatus]
  /// The durations that derive from this node's configured timeout.
  package var timing: Timing
  /// The latest end of the lease of a master that died before this agent heard it. It follows from the longest
  /// heartbeat interval that the previous agent knew of.
  package var formerLeaseEnds: Instant?
  /// The time since which this node has had a usable address of its own for heartbeats. Nil while it has none.
  package var reachSince: Instant?
  /// Whether this node lost its own addresses while other nodes were alive, so that they serve without it.
  package var isCutOff: Bool
  /// The interfaces that carry this node's own addresses.
  package var ownInterfaces: Set<String>
  /// The interfaces that have just lost their carrier, which may be back in a moment.
  package var fadingInterfaces: Set<String>
  /// The interfaces that may yet turn out to be silent.
  var unprovenLinks: Set<String> = []
  /// The nodes whose files a master has replaced, and the fingerprint of this node's file.
  var outdatedNodes: [Int] = []
  var fingerprint: UInt64 = 0
  /// The configured `startup-delay`: how long a node only listens after it has started.
  package var startupDelay: Duration
  /// The worst recent round trip to any peer.
  package var roundTrip: Duration
  /// The time needed to ask the peers about all groups and read their replies. Repeating a request sooner only adds
  /// delay.
  package var speakingTime: Duration
  /// How long a group may have to wait for others to move first.
  package var pacing: Duration
  /// When this node's lease ends. Equal to `now` if the node has no lease.
  package var leaseEnds: Instant
  /// Whether this host has a gate, so that the kernel blocks the VIPs when the lease expires.
  package var isGated: Bool
  /// How long a master waits for the kernel to add or remove VIPs before it lets another node take over.
  package var kernelTimeout: Duration
  package var isLeaving: Bool
  package var isInMaintenance: Bool
  /// The end of the hold-down after the agent was late.
  package var holdDownUntil: Instant?
  /// The time until which an agent that woke up late reads its queued heartbeats before it takes anything over.
  package var catchUpUntil: Instant?
  /// When the agent woke up from its last stall of more than `Absence.shortest`.
  var wokeAt: Instant?
  /// The deadline for waiting on a restarted peer whose heartbeats have arrived but are not accepted as fresh yet.
  package var contactUntil: Instant?

  /// The state of the voting. Nil in a two-node cluster without an arbiter.
  package var quorum: QuorumContext?
  /// Whether this node pings the VIPs of a master that it does not hear. `suspects` lists the peers that are being
  /// challenged.
  package var pingsVIP: Bool = false
  package var suspects: [Int] = []
  /// Whether any peer has been heard since this agent started.
  var hasHeardPeer: Bool = true
  /// Whether the agent is stopping without waiting for drains.
  package var isHurried: Bool = false
  /// This host's real MAC addresses, by interface.
  package var hardwareAddresses: [String: HardwareAddress] = [:]
  /// The address families that an established BGP session carries.
  package var routedFamilies: Set<IPAddress.Family> = []
  /// The address families whose BGP routers have all been silent for two keepalive intervals.
  package var silentFamilies: Set<IPAddress.Family> = []
  var bgpSessionCount = BGPSessionCount()
  /// How long a new master waits before it prepends its BGP AS path. Nil if the path is never prepended.
  package var prependDelay: Duration?
  /// The anycast groups whose real servers all have a verdict.
  package var probedGroups: Set<WireID> = []
  var host = HostFacts()
  var hooks = HookWindow()
  /// Whether `baton drill` is injecting faults.
  var isDrilled: Bool = false
  let inPlace = InPlace()

  /// This node's index in the configured list of nodes.
  package var here: Int { members.here }
  /// The nodes' names, in configuration order like `ids` and `addresses`. The address breaks ties between priorities.
  package var names: [String] { members.names }
  package var ids: [WireID] { members.ids }
  package var addresses: [IPAddress] { members.addresses }

  /// Whether this node is outdated, and the given peer has another file.
  func isOutdated(beside node: Int) -> Bool { outdatedNodes.contains(here) && peers[node].fingerprint != fingerprint }

  package var isHeldDown: Bool { holdDownUntil.map { now < $0 } ?? false }
  /// How long a node that starts now listens before it takes part.
  package var listeningTime: Duration { silenceCounts(from: now) - now }
  /// Returns when a node that has been able to hear since `start` may take a peer's silence as evidence.
  func silenceCounts(from start: Instant) -> Instant { max(start + timing.detectionTime(), formerLeaseEnds ?? start) }
  /// Returns when the `init` state ends if a peer stays unheard. Silence is no evidence while this node is unreachable,
  /// so the time counts from when its own addresses became usable, or from the timeout for that if they never do.
  func listeningEnds(since start: Instant, addressTimeout: Duration? = nil) -> Instant {
    let latest: Instant = start + (addressTimeout ?? Self.ownAddressTimeout)
    return max(start + startupDelay, silenceCounts(from: min(reachSince ?? latest, latest)))
  }
  /// How long a starting node waits for its own addresses to become usable.
  package static let ownAddressTimeout: Duration = .seconds(60)
  /// The time that a backup waits for each node that may outrank it.
  var rankDelay: Duration { timing.rankDelay + roundTrip * 2 + pacing }
  /// The interval at which an unanswered handover message is sent again.
  package var phaseRepeat: Duration { max(.milliseconds(5), min(max(roundTrip * 2, speakingTime), .milliseconds(100))) }
}

/// The names, IDs and addresses of the nodes in configuration order, precomputed because every evaluation needs them.
package struct Members: Hashable, Codable, Sendable {
  /// This node's index in the lists of names, IDs and addresses.
  package let here: Int
  package let names: [String]
  package let ids: [WireID]
  /// The nodes' first addresses.
  package let addresses: [IPAddress]

  package init(_ settings: ClusterSettings) {
    here = settings.here
    names = settings.nodes.map(\.name)
    ids = names.map { WireID(name: $0) }
    addresses = settings.nodes.compactMap(\.addresses.first)
  }

  /// Returns the name of the node with this address, or the address as text if no node has it.
  func name(ofRouter address: IPAddress) -> String {
    addresses.firstIndex(of: address).map { names[$0] } ?? "\(address)"
  }
}
