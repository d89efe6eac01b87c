// The inputs from the node to a group's state machine, and its outputs.

import Base
import Heartbeats
import Settings

/// What holds for the whole node at one moment.
package struct Context: Sendable {
  package var now: Instant
  package var members: Members
  /// Each node's status, by position. This node's own entry is no peer.
  package var peers: [PeerStatus]
  /// The time spans of this node's configured timeout.
  package var timing: Timing
  /// Until when a master may answer that lived by a longer interval, as an earlier incarnation knew, and died unheard.
  package var formerLeaseEnds: Instant?
  /// Since when this node can hear at all; nil while none of its own addresses answers.
  package var reachSince: Instant?
  /// Whether it has lost its own addresses while other nodes were alive, which serve without it now.
  package var isCutOff: Bool
  /// The interfaces that have its own addresses.
  package var ownInterfaces: Set<String>
  /// The interfaces that have just lost their carrier, which may be back in a moment.
  package var fadingInterfaces: Set<String>
  /// How long a node that has just begun only listens, as the operator wants it.
  package var startupDelay: Duration
  /// The worst recent round trip to any peer.
  package var roundTrip: Duration
  /// How long it takes to ask about all groups and to read the answers. Asking sooner only adds delay.
  package var speakingTime: Duration
  /// How long a group may have to wait for others to move first.
  package var pacing: Duration
  /// When this node's lease ends; now, if it has none.
  package var leaseEnds: Instant
  /// Whether the kernel closes a gate when this node may not answer.
  package var isGated: Bool
  /// How long the kernel may take to change addresses before another node serves.
  package var kernelTimeout: Duration
  package var isLeaving: Bool
  package var isInMaintenance: Bool
  /// The end of the hold-down after the agent was late.
  package var holdDownUntil: Instant?
  /// Until when an agent that was late, if only a little, still reads what was sent meanwhile.
  package var catchUpUntil: Instant?
  /// Until when a peer's new incarnation, heard but not admitted yet, is waited for.
  package var contactUntil: Instant?

  /// What a voter needs to know; nil in a pair without an arbiter.
  package var quorum: QuorumContext?
  /// Whether VIPs are pinged while their master is not heard, and the peers that are being challenged.
  package var pingsVIP: Bool = false
  package var suspects: [Int] = []
  /// The agent is stopping, and waits for no drain.
  package var isHurried: Bool = false
  /// This host's real MAC addresses, by interface.
  package var hardwareAddresses: [String: HardwareAddress] = [:]
  /// The address families that an established BGP session carries.
  package var routedFamilies: Set<IPAddress.Family> = []
  /// The routed families whose routers have all been silent for two keepalive intervals.
  package var silentFamilies: Set<IPAddress.Family> = []
  var bgpSessionCount = BGPSessionCount()
  /// How long a new master's AS path stays plain; nil if it is never prepended.
  package var prependDelay: Duration?
  /// The anycast groups whose real servers all have a verdict.
  package var probedGroups: Set<WireID> = []
  var host = HostFacts()
  var hooks = HookWindow()
  /// Whether faults are injected on purpose.
  var isDrilled: Bool = false

  /// This node's position among the nodes.
  package var here: Int { members.here }
  /// The nodes' names, wire identities, and first addresses, which decide between equal priorities.
  package var names: [String] { members.names }
  package var ids: [WireID] { members.ids }
  package var addresses: [IPAddress] { members.addresses }

  package var isHeldDown: Bool { holdDownUntil.map { now < $0 } ?? false }
  /// How long a starting node listens before it takes part.
  package var listeningTime: Duration {
    max(timing.detectionTime(), formerLeaseEnds.map { $0 - now } ?? .zero)
  }
  /// When listening ends if some peer stays unheard. Silence is no evidence while this node is unreachable, so the time
  /// counts from when its own addresses answer. Should they never come, it serves all the same.
  func listeningEnds(since start: Instant, addressTimeout: Duration? = nil) -> Instant {
    let latest: Instant = start + (addressTimeout ?? Self.ownAddressTimeout)
    return max(start + startupDelay, min(reachSince ?? latest, latest) + listeningTime)
  }
  /// How long a node waits for its own addresses.
  package static let ownAddressTimeout: Duration = .seconds(60)
  /// The time that a backup waits for each node that may outrank it.
  var rankDelay: Duration { timing.rankDelay + roundTrip * 2 + pacing }
  /// The time between repeats of a phase.
  package var phaseRepeat: Duration { max(.milliseconds(5), min(max(roundTrip * 2, speakingTime), .milliseconds(100))) }
}

/// The nodes of a cluster in the order of the configuration, as every conclusion asks for them.
package struct Members: Hashable, Codable, Sendable {
  /// This node's position.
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

  /// The node with this address, or else the address.
  func name(ofRouter address: IPAddress) -> String {
    addresses.firstIndex(of: address).map { names[$0] } ?? "\(address)"
  }
}
