// The configuration as it was read, before the consistency checks. Values keep their positions for diagnostics, and
// unreadable values are absent.

import BGP
import Base
import Health
import Settings

/// A whole file.
struct Draft {
  var cluster: String?
  /// Which node this is, when the file says so.
  var node: Located<String>?
  var keyFile: String?
  var heartbeat: DraftHeartbeat
  var startupDelay: Duration
  var carrierDelay: Duration
  var safety: Located<Safety>?
  var arbiter: DraftArbiter?
  var arbiterLoss: Located<ArbiterLoss>?
  var realtime: Bool
  var gate: Bool
  var control: DraftControl
  /// How many probes may be under way at once.
  var probesAtOnce: Int
  var connectionSync: String?
  var bgp: DraftBGP?
  /// The position of the key `nodes`.
  var nodesPosition: SourcePosition
  var nodes: [DraftNode]
  var groups: [DraftGroup]

  /// Where the file says `safety: quorum`.
  var quorumPositions: [SourcePosition] {
    ([safety] + groups.map(\.safety)).compactMap { $0 }.filter { $0.value == .quorum }.map(\.position)
  }

  /// The position of each address.
  var places: [IPAddress: SourcePosition] {
    let own = nodes.flatMap { ($0.addresses ?? []) + $0.bind }.map { ($0.value, $0.position) }
    let virtual = groups.flatMap(\.virtualAddresses).map { ($0.value.address, $0.position) }
    let peers: [DraftPeer] = (nodes.map(\.bgp) + [bgp]).flatMap { $0?.peers ?? [] }
    let sessions = peers.flatMap { [($0.peer.address, $0.position)] + $0.ownAddresses.map { ($0.value, $0.position) } }
    return Dictionary(own + virtual + sessions, uniquingKeysWith: { first, _ in first })
  }
}

/// `heartbeat:`
struct DraftHeartbeat {
  var interval: Located<Duration>?
  var timeout: Located<Duration>?
  var port: UInt16?
  var pingsVIP: Located<Bool>?

  var timing: Timing { Timing(interval: interval?.value ?? ClusterSettings.defaultInterval, timeout: timeout?.value) }
}

/// One entry of `nodes:`.
struct DraftNode {
  var name: Located<String>
  /// Nil when they could not all be read.
  var addresses: [Located<IPAddress>]?
  /// The addresses that the host binds to instead; empty without `bind`.
  var bind: [Located<IPAddress>] = []
  /// The host's own names for the groups' interfaces.
  var interfaces: [DraftInterface] = []
  var role: Located<Role>?
  var bgp: DraftBGP?

  var interfaceNames: [String: String] {
    Dictionary(interfaces.map { ($0.name.value, $0.own) }, uniquingKeysWith: { $1 })
  }

  enum Role: String {
    case witness
  }
}

/// One entry of a node's `interfaces:`.
struct DraftInterface {
  /// The groups' name, and the host's.
  var name: Located<String>
  var own: String
}

/// One entry of `groups:`.
struct DraftGroup {
  var name: Located<String>
  var virtualAddresses: [Located<VirtualAddress>]
  /// The VIPs whose interface may lack a carrier.
  var untracked: Set<VirtualAddress>
  /// The VIPs that VRRP advertisements omit.
  var unadvertised: [Located<VirtualAddress>] = []
  /// The `prefix-route` of each VIP that has the key.
  var prefixRoutes: [VirtualAddress: Bool] = [:]
  var labels: [VirtualAddress: String] = [:]
  /// The IPv6 VIPs that are not deprecated.
  var preferred: Set<VirtualAddress> = []
  var routes: [Located<VirtualRoute>] = []
  var rules: [Located<VirtualRule>] = []
  var services: [DraftService] = []
  var virtualMAC: Located<DraftVirtualMAC>?
  /// The VRID.
  var virtualRouter: Located<UInt8>?
  /// Whether `virtual-router` is absent, as opposed to unreadable.
  var isWithoutVirtualRouter = true
  /// Nil if `priority` is absent or unreadable.
  var priorities: [DraftPriority]?
  var mode: ModeKeys
  var electionProtocol: Located<ElectionProtocol>?
  var vrrp: Located<DraftVRRP>?
  var safety: Located<Safety>?
  var preempt: Bool
  var preemptDelay: Located<Duration>?
  var probes: [DraftProbe]
  var rule: ProbeRule?
  var whenAllFail: GroupSettings.WhenAllFail
  /// The positions of the keys `preempt` and `when-all-fail`.
  var preemptPosition: SourcePosition?
  var whenAllFailPosition: SourcePosition?
  var onConflict: ConflictRule
  var announcement: Located<AnnouncementSettings>?
  var traits: GroupTraits
  var resetsConnections: Bool
  /// Nil for `drain: 0s`, which sets `isDrainOff`.
  var drain: Located<Duration>?
  var isDrainOff: Bool = false
  var rideThrough: Located<Duration>?
  var healthPort: Located<UInt16>?
  var provider: DraftProvider?
  var availabilityTarget: Double?
  var hooks: [Hook: HookCommand]
  var runHooks: Located<GroupSettings.RunHooks>?
}

/// One entry of `priority:`.
struct DraftPriority {
  var node: Located<String>
  /// Nil when it could not be read.
  var value: Int?
}

/// One entry of `probes:`.
struct DraftProbe {
  var specification: ProbeSpecification
  /// The position of the probe's settings.
  var position: SourcePosition
  /// The position of the value of `weight`.
  var weightPosition: SourcePosition?
  /// The position of the key `on-failure`.
  var onFailurePosition: SourcePosition?
  /// The position of the key `peers`.
  var peersPosition: SourcePosition?
}

/// `control:`
struct DraftControl {
  var group: String?
  var actionTokenFile: String?
}
