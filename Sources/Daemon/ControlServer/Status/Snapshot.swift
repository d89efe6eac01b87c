// The agent's state at one moment, from which status reports are built.

import BGP
import Base
import Cloud
import Control
import Election
import Glibc
import Health
import Journal
import LinuxNetwork
import Probes
import Settings
import System

/// Everything that reports are made of.
package struct Snapshot: Sendable {
  package let node: NodeStatus
  /// The wall clock at `node.time`.
  package let time: Timestamp = .now
  /// The configured addresses that the kernel has.
  package var present: Set<VirtualAddress> = []
  /// The configured interfaces that this host does not have.
  package var missingInterfaces: Set<String> = []
  /// How many datagrams were refused before the node looked at them, by cause.
  package var refusals: [String: UInt64] = [:]
  /// The id of the key that signs for each live peer, by its position.
  package var signingKeys: [Int: UInt8] = [:]
  /// The id of the key for which the heartbeats of a peer are refused, by its position.
  package var refusedKeys: [Int: UInt8] = [:]
  /// The node's own addresses that do not work.
  package var ownAddresses: [IPAddress: OwnAddresses.Fault] = [:]
  /// The paths to peers on which this host's kernel refuses to send heartbeats.
  package var sending: [PeerPath: SendingFaults.Fault] = [:]
  /// The routes and rules that should be here and are not.
  package var missingRouting: [RoutingEntry: Errno] = [:]
  /// The interfaces on which a peer answers ARP but no echo request, by the peer's name.
  package var unansweredEchoes: [String: [String]] = [:]
  /// The standbys' findings about the masters' VIPs, by group.
  package var unansweredVIPs: [WireID: UnansweredVIPReport] = [:]
  /// A VIP whose clients a node does not forward to its containers, by group and by the node's name.
  package var unforwardedVIPs: [WireID: [String: IPAddress]] = [:]
  /// Warnings about the VRRP advertisements that each group has received recently.
  package var routerWarnings: [WireID: [String]] = [:]
  package var isRealtime = false
  package var gate: GateState = .off
  /// Why the lease is renewed by transactions.
  package var renewalProblem: String?
  /// The guardian process; nil while there is none.
  package var guardian: pid_t?
  package var measurements = Measurements()
  package var connections = ConnectionCounts()
  package var healthPorts: [WireID: HealthPortReport] = [:]
  /// The state of each group's hooks, by group name.
  package var hooks: [String: [HookReport]] = [:]
  /// A sentence for each program that has failed its test, by the group's name.
  package var programFaults: [String: [String]] = [:]
  /// The state of the cloud providers that run on this host, by group.
  package var providers: [WireID: ProviderStatus] = [:]
  /// The state of the external arbiter; nil if there is none, or it has not been asked yet.
  package var arbiter: ArbiterState?
  /// The last state that the speaker has reported for each BGP session.
  package var bgpSessions: [BGPSessionStatus] = []
  /// Why the speaker is not running.
  package var speakerProblem: String?
  /// The addresses of this host on interfaces without neighbours, and those interfaces.
  var quietAddresses: [IPAddress: String] = [:]
  /// Nil if services may bind any address.
  var binds: BindCheck?

  package init(node: NodeStatus) { self.node = node }

  package var settings: ClusterSettings { node.settings }

  func wallClock(_ instant: Instant) -> Timestamp { time + (instant - node.time) }
  func milliseconds(since instant: Instant) -> Int64 { (node.time - instant).nanoseconds / 1_000_000 }

  /// The cluster as seen from here.
  ///
  /// - Parameters:
  ///   - started: When this agent started.
  ///   - probeChanges: When each probe's verdict last changed.
  ///   - isWanted: Selects the groups.
  func report(
    started: Timestamp,
    probeChanges: [ProbeName: Timestamp],
    where isWanted: (GroupSettings) -> Bool = { _ in true }
  ) -> StatusReport {
    let accounts: [HostAccount] = settings.nodes.indices.map { HostAccount($0, self) }
    return StatusReport(
      time: time,
      cluster: settings.cluster,
      node: settings.node.name,
      version: "\(Version.current)",
      uptimeMilliseconds: time.milliseconds - started.milliseconds,
      configuration: ClusterSettings.text(ofFingerprint: node.fingerprint),
      intervalMilliseconds: Double(settings.interval.nanoseconds) / 1_000_000,
      realtime: isRealtime,
      maintenance: MaintenanceReport(on: node.maintenance.isOn, until: node.maintenance.until.map(wallClock)),
      timeout: timeout,
      lease: lease,
      nodes: accounts.indices.map { accounts[$0].completing(report(node: $0)) },
      groups: node.groups.compactMap { isWanted($0.settings) ? report(group: $0, accounts, probeChanges) : nil },
      rejectedDatagrams: rejections
    )
  }

  private var timeout: TimeoutReport {
    var report = TimeoutReport(node.timeout.length, shortest: node.timeout.shortest)
    guard let stall: Stall = node.timeout.cause else { return report }
    report.cause = stall.sentence
    report.causeKind = TimeoutReport.CauseKind(rawValue: stall.word)
    report.until = wallClock(stall.end + AdaptiveTimeout.memory)
    return report
  }

  private var lease: LeaseReport {
    LeaseReport(
      remainingMilliseconds: node.leaseEnds.map(milliseconds),
      gate: gate.report,
      gateProblem: gate.problem,
      renewalProblem: renewalProblem,
      addressLifetimeSeconds: Int(node.addressLifetime.valid.components.seconds),
      guardian: guardian.map(Int.init),
      agent: Int(getpid()),
      timesLate: node.timesLate
    )
  }

  /// The milliseconds until `end`, to two decimal places; zero if it has passed.
  func milliseconds(until end: Instant) -> Double { Double(max(end - node.time, .zero).nanoseconds / 10_000) / 100 }

  private var rejections: [String: UInt64] {
    node.rejected.counts.merging(refusals, uniquingKeysWith: +).merging(connections.refusals, uniquingKeysWith: +)
  }
}

extension Node.Rejections {
  /// The counts by the names that reports have for them.
  var counts: [String: UInt64] {
    ["misaddressed": UInt64(misaddressed), "replayed": UInt64(replayed), "unknownLife": UInt64(unadmitted)]
  }
}

package enum GateState: Hashable, Sendable {
  case on
  /// The configuration disables the gate.
  case off
  /// The gate could not be set up, for this reason.
  case unavailable(String)

  package var isOn: Bool { self == .on }

  /// Why the gate is missing although it is configured.
  package var problem: String? {
    if case .unavailable(let cause) = self { cause } else { nil }
  }

  fileprivate var report: LeaseReport.Gate {
    switch self {
    case .on: .on
    case .off: .off
    case .unavailable: .unavailable
    }
  }
}

extension NodeStatus {
  /// The group with this name; nil when there is none.
  package func group(_ name: String) -> GroupStatus? { groups.first { $0.settings.name == name } }
}
