// How things stood at one moment, and the report that is made of it.

import Base
import Control
import Election
import Glibc
import Probes
import Settings
import System

/// Everything that reports are made of.
struct Snapshot: Sendable {
  let node: NodeStatus
  /// The wall clock at `node.time`.
  let time: Timestamp
  /// The configured addresses that the kernel has.
  let present: Set<VirtualAddress>
  /// How many datagrams were refused before the node looked at them, by cause.
  let refusals: [String: UInt64]
  /// The node's own addresses that do not work.
  let ownAddresses: [IPAddress: OwnAddresses.Fault]
  /// The ways to peers on which this host does not let heartbeats go.
  let sending: [SendingFaults.Route: SendingFaults.Fault]
  /// The routes and rules that should be here and are not.
  var missingRouting: [RoutingEntry: Errno] = [:]
  /// What is wrong with the advertisements that groups have heard of late.
  var routerWarnings: [WireID: [String]] = [:]
  let isRealtime: Bool
  let gate: HostLease.Gate
  /// Why the lease is renewed by transactions.
  var renewalProblem: String?
  /// The process that watches this one; nil while there is none.
  let guardian: pid_t?
  var measurements = Measurements()
  /// How the hooks of each group stand, by its name.
  var hooks: [String: [HookReport]] = [:]
  /// How the arbiter outside of the cluster does; nil where there is none, or before it was asked.
  var arbiter: ArbiterState?
  /// The addresses of this host on interfaces without neighbours, and those interfaces.
  var quietAddresses: [IPAddress: String] = [:]

  var settings: ClusterSettings { node.settings }

  func wallClock(_ instant: Instant) -> Timestamp { time + (instant - node.time) }
  func milliseconds(since instant: Instant) -> Int64 { (node.time - instant).nanoseconds / 1_000_000 }

  /// The cluster as seen from here.
  ///
  /// - Parameters:
  ///   - started: When this agent started.
  ///   - probeChanges: When each probe's verdict last changed.
  ///   - only: The one group to be reported; all when nil.
  func report(started: Timestamp, probeChanges: [ProbeName: Timestamp], only: String? = nil) -> StatusReport {
    StatusReport(
      time: time,
      cluster: settings.cluster,
      node: settings.node.name,
      version: "\(Version.current)",
      uptimeMilliseconds: time.milliseconds - started.milliseconds,
      configuration: ClusterSettings.text(ofFingerprint: node.fingerprint),
      intervalMilliseconds: Double(settings.interval.nanoseconds) / 1_000_000,
      realtime: isRealtime,
      maintenance: MaintenanceReport(on: node.maintenance.isOn, until: node.maintenance.until.map(wallClock)),
      lease: lease,
      nodes: settings.nodes.indices.map(report(node:)),
      groups: node.groups.filter { only == nil || $0.settings.name == only }.map { report(group: $0, probeChanges) },
      rejectedDatagrams: rejections
    )
  }

  private var lease: LeaseReport {
    LeaseReport(
      remainingMilliseconds: node.leaseEnds.map(milliseconds),
      gate: LeaseReport.Gate(gate),
      gateProblem: gate.problem,
      renewalProblem: renewalProblem,
      addressLifetimeSeconds: Int(settings.addressLifetime.valid.components.seconds),
      guardian: guardian.map(Int.init),
      agent: Int(getpid()),
      timesLate: node.timesLate
    )
  }

  /// How long it is until then, to a hundredth; zero when it is over.
  func milliseconds(until end: Instant) -> Double { Double(max(end - node.time, .zero).nanoseconds / 10_000) / 100 }

  private var rejections: [String: UInt64] { node.rejected.counts.merging(refusals) { $0 + $1 } }
}

/// A probe, by name.
struct ProbeName: Hashable, Sendable {
  let group: String
  let probe: String
}

extension Node.Rejections {
  /// The counts by the names that reports have for them.
  var counts: [String: UInt64] {
    ["misaddressed": UInt64(misaddressed), "replayed": UInt64(replayed), "unknownLife": UInt64(unadmitted)]
  }
}

extension LeaseReport.Gate {
  fileprivate init(_ state: HostLease.Gate) {
    switch state {
    case .on: self = .on
    case .off: self = .off
    case .unavailable: self = .unavailable
    }
  }
}
