// What matters to a rollout of all that a daemon reports. A daemon of 0.1.0 reports all that is not optional here.

import Base
import Control

/// A running node.
package struct DaemonState: Hashable, Sendable {
  /// Another node, as this one sees it.
  struct Peer: Hashable, Sendable {
    /// That of its first path.
    var address: String
    var isAlive: Bool
    var hasSameConfiguration: Bool
    /// Nil where they are not known.
    var keyIDs: [Int]?
  }

  /// A group, as this node sees it.
  struct Group: Hashable, Sendable {
    var master: String?
    /// Whether this node may hold it; nil if it takes no part.
    var isEligible: Bool?
    /// The nodes that could take over, best first; nil where VRRP elects, among routers of which nothing is known.
    var standbys: [String]? = []
    /// Whether a master would lose its majority with this node.
    var needsThisVote: Bool = false
    /// Those of its VIPs that this host has.
    var present: Set<String> = []
    var isAnycast: Bool = false
  }

  var cluster: String
  var node: String
  var fingerprint: String
  /// When it has last read its files, by the host's clock.
  var loaded: Timestamp
  var peers: [String: Peer]
  var groups: [String: Group]
  /// Whether it says that the file on disk takes a restart.
  var needsRestart: Bool = false
  var version: String = "\(Version.current)"
  /// Its BGP sessions, by their peers.
  var sessions: [String: BGPSessionReport] = [:]

  /// Why the VIPs would go down if this node stopped now; nil if they would not.
  var obstacleToLeaving: String? {
    for (name, group) in groups.sorted(by: { $0.key < $1.key }) where group.master != nil {
      if group.master == node, group.standbys == [] {
        return group.isAnycast
          ? "\(node) is the only healthy node that serves \(name)"
          : "\(node) is master of \(name), which has no standby"
      }
      if group.needsThisVote { return "\(name) has no majority without \(node)" }
    }
    return nil
  }
}

extension DaemonState {
  /// - Parameter events: The daemon's events of the kind `configuration`.
  init(_ report: StatusReport, events: [EventRecord]) {
    (cluster, node, fingerprint) = (report.cluster, report.node, report.configuration)
    let started: Timestamp = report.time + .milliseconds(-min(max(report.uptimeMilliseconds, 0), 1 << 42))
    // The others are warnings.
    loaded = events.filter { $0.level == .info }.map(\.time).reduce(started, max)
    (peers, groups) = ([:], [:])
    version = report.version
    needsRestart = report.unappliedFile?.cause == .needsRestart
    for session in report.bgp?.sessions ?? [] { sessions[session.peer] = session }
    for other in report.nodes where !other.isHere {
      peers[other.name] = Peer(
        address: other.paths.first?.remote ?? other.name,
        isAlive: other.state == .alive || other.state == .suspect,
        hasSameConfiguration: other.configurationMatches == true,
        // A heartbeat names only the first ones.
        keyIDs: other.keyIDs.flatMap { $0.count < NodeReport.mostKeys ? $0 : nil }
      )
    }
    let others: Int = peers.values.count(where: \.isAlive)
    for group in report.groups {
      let needsThisVote: Bool? = group.votes.map { (votes: VoteReport) -> Bool in
        let hasArbiter: Bool = votes.arbiter.map { $0.problem == nil } ?? false
        // An arbiter and any one node are a majority.
        return votes.inForce && (hasArbiter ? others == 0 : others < votes.majority)
      }
      groups[group.name] = Group(
        master: group.master,
        isEligible: group.nodes.first { $0.node == report.node }?.eligible,
        standbys: group.safety == "vrrp" && group.nodes.count == 1 ? nil : group.cover(for: report.node),
        needsThisVote: needsThisVote ?? false,
        present: Set(group.virtualAddresses.filter(\.present).map(\.address)),
        isAnycast: group.isAnycast
      )
    }
  }
}
