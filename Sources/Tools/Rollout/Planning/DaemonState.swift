// The part of a daemon's status that a rollout needs.

import Base
import Control
import Settings

/// A running node.
package struct DaemonState: Hashable, Sendable {
  /// Another node, as this one sees it.
  struct Peer: Hashable, Sendable {
    /// The address of the peer's first path.
    var address: String
    var isAlive: Bool
    var hasSameConfiguration: Bool
    /// The peer's key IDs; nil if they are unknown.
    var keyIDs: [Int]?
    var isInMaintenance = false
  }

  /// A group, as this node sees it.
  struct Group: Hashable, Sendable {
    var master: String?
    /// Whether this node may hold it; nil if it takes no part.
    var isEligible: Bool?
    /// The nodes that could take over, best first.
    var standbys: [String] = []
    var stopObstacle: StopObstacle?
    /// The node that would serve it if this one stopped.
    var successor: String?
    /// The master's VIPs that the successor's configuration lacks, as a text.
    var missingOnSuccessor: String?
    /// The same VIPs; nil if the daemon does not say which they are.
    var missingRanges: [AddressRangeReport]?
    /// Those of its VIPs that this host has.
    var present: Set<String> = []
    var hasQuorum = false
    var isAnycast = false
    /// How many of its VIPs this host cannot use.
    var lacking = 0
    /// Whether the master carries a manual handover.
    var hasManualHandover = false
    var preempts = true
    /// The configured priorities, by node.
    var priorities: [String: Int] = [:]
    /// Rises by one with every change of master.
    var term: UInt64 = 0
    /// Whether the group may still be moving: this node's state has just changed, or a failure has followed the VIP.
    var hasJustChanged = false
    /// Whether the master fails a probe that has failed on one master after another.
    var hasFollowingFailure = false
    /// The hooks and probes that fail on this node, as texts.
    var faults: [String] = []
  }

  var cluster: String
  var node: String
  var fingerprint: String
  /// When it has last read its files, by the host's clock.
  var loaded: Timestamp
  var peers: [String: Peer]
  var groups: [String: Group]
  /// Whether the daemon reports that the file on disk needs a restart.
  var needsRestart = false
  /// The path of its configuration.
  var configurationFile: String?
  /// Its BGP sessions, by their peers.
  var sessions: [String: BGPSessionReport] = [:]
  /// The interface of each configured VIP.
  var addresses: [String: String] = [:]
  /// For each outdated node, the node that has replaced its file.
  var replacedFiles: [String: String] = [:]
  var unsupportedPeers: [UnsupportedRelease] = []

  /// The groups that this node has by a manual handover.
  var handedOver: [String] { groups.keys.filter(wasHandedOver).sorted() }

  func wasHandedOver(_ name: String) -> Bool { groups[name].map { $0.master == node && $0.hasManualHandover } ?? false }

  /// Whether this may be the file in force. The fingerprint alone omits a default `safety`.
  func mayRun(_ file: ClusterFile) -> Bool {
    guard file.fingerprint == fingerprint else { return false }
    return !file.settings.groups.contains { groups[$0.name]?.hasQuorum == ($0.safety != .quorum) }
  }
}

extension DaemonState {
  /// - Parameter events: The daemon's events of the kind `configuration`.
  init(_ report: StatusReport, events: [EventRecord]) {
    cluster = report.cluster
    node = report.node
    fingerprint = report.configuration
    let started: Timestamp = report.time + .milliseconds(-min(max(report.uptimeMilliseconds, 0), 1 << 42))
    // Events of other levels are warnings, and do not mark a load.
    loaded = events.filter { $0.level == .info }.map(\.time).reduce(started, max)
    peers = [:]
    groups = [:]
    configurationFile = report.configurationFile
    unsupportedPeers = report.unsupportedPeers
    needsRestart = report.unappliedFile?.cause == .needsRestart
    for session in report.bgp?.sessions ?? [] { sessions[session.peer] = session }
    for member in report.nodes { replacedFiles[member.name] = member.fileReplacedOn }
    for other in report.nodes where !other.isHere {
      peers[other.name] = Peer(
        address: other.paths.first?.remote ?? other.name,
        isAlive: other.state == .alive || other.state == .suspect,
        hasSameConfiguration: other.configurationMatches == true,
        // A heartbeat carries only the first key IDs, so a full list may be incomplete.
        keyIDs: other.keyIDs.flatMap { $0.count < NodeReport.mostKeys ? $0 : nil },
        isInMaintenance: other.maintenance
      )
    }
    for group in report.groups {
      let successor: GroupNodeReport? = group.successor(afterStopOf: report.node)
      let patterns: [FailurePatternReport] = group.failurePatterns
      groups[group.name] = Group(
        master: group.master,
        isEligible: group.member(report.node)?.eligible,
        standbys: group.standbys.map(\.node),
        stopObstacle: group.stopObstacle,
        successor: successor?.node,
        missingOnSuccessor: successor?.missingAddresses,
        missingRanges: successor?.missingRanges,
        present: Set(group.virtualAddresses.filter(\.present).map(\.address)),
        hasQuorum: group.safety == .quorum,
        isAnycast: group.isAnycast,
        lacking: group.member(report.node)?.lacking ?? 0,
        hasManualHandover: group.manualHandover != nil,
        preempts: group.preempt,
        priorities: Dictionary(group.nodes.map { ($0.node, $0.priority) }) { first, _ in first },
        term: group.term,
        hasJustChanged: report.time + .seconds(-30) < group.since || !patterns.isEmpty,
        hasFollowingFailure: patterns.contains(where: { $0.clearsAt == nil }),
        faults: group.faults
      )
      for virtual in group.virtualAddresses { addresses[virtual.address] = virtual.interface }
    }
  }
}

extension GroupReport {
  fileprivate var faults: [String] {
    let failedHooks: [String] = (hooks ?? []).compactMap { (hook: HookReport) -> String? in
      hook.last.flatMap { $0.succeeded ? nil : "the `\(hook.name)` hook failed: \($0.result)" }
    }
    return failedHooks + probes.filter { $0.verdict == .failing }.map { "probe \($0.name) fails" }
  }
}
