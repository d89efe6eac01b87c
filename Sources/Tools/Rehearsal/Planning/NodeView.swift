// The part of a node's status that a drill plans and judges by.

import Control
import Settings

struct NodeView: Sendable {
  struct Group: Sendable {
    var isMaster = false
    var term: UInt64 = 0
    /// When this node entered its state.
    var since = Timestamp(milliseconds: 0)
    /// The nodes that a planned move may go to, best first.
    var standbys: [String] = []
    var stopObstacle: StopObstacle?
    var holdsFailback = false
    /// Whether the master carries a manual handover.
    var hasManualHandover = false
    /// The node that may not preempt after too many crashes.
    var barred: String?
    /// Whether a hook runs, the cloud has yet to follow, or a takeover is provisional.
    var isBusy = false
    /// How long the first standby takes to notice that the master is dead.
    var detectionTime: Duration?
    var connections: Int?
    var hooks: [HookReport] = []
    /// A probe with a weight fails without a finding.
    var failingProbes: [String] = []
    /// Whether the last attempt of a probe has failed, whatever its verdict.
    var hasFailedAttempt = false
    /// The remaining drain time of this node's open connections.
    var drainTime: Duration?
  }

  /// The time of the status, by the host's clock.
  var time = Timestamp(milliseconds: 0)
  var fingerprint = ""
  var problems: [String] = []
  var agent: Int?
  var guardian: Int?
  var addressLifetimeSeconds = 0
  /// The timeout in force.
  var timeout: Duration?
  var groups: [String: Group] = [:]
}

extension NodeView {
  init(_ status: StatusReport) {
    self.init(time: status.time, agent: status.lease.agent, guardian: status.lease.guardian)
    fingerprint = status.configuration
    // A probe that leaves its node eligible may be a preference flag, which must not prevent a drill.
    let tolerated = Set(status.groups.flatMap(\.serviceWarnings).map(\.text))
    problems = status.findings.filter { $0.severity > .notice && !tolerated.contains($0.text) }.map(\.line)
    addressLifetimeSeconds = status.lease.addressLifetimeSeconds
    timeout = .milliseconds(status.timeout.milliseconds)
    for group in status.groups {
      let hooks: [HookReport] = group.hooks ?? []
      let runsHook: Bool = hooks.contains { $0.runningSince != nil || $0.waiting > 0 }
      // The default drain is not waited for, since marking the drill ends it.
      let drain: DrainingReport? = group.drainMilliseconds == 0 ? nil : group.member(status.node)?.draining
      groups[group.name] = Group(
        isMaster: group.state == .master,
        term: group.term,
        since: group.since,
        standbys: group.successors.map(\.node),
        stopObstacle: group.stopObstacle,
        holdsFailback: group.member(status.node)?.failbackHeld == true,
        hasManualHandover: group.manualHandover != nil,
        barred: group.rideThrough?.barred,
        isBusy: runsHook || group.provider?.moving == true || group.rideThrough?.provisionalFor != nil,
        detectionTime: status.takeoverTime(of: group),
        connections: group.connections?.listed,
        hooks: hooks,
        failingProbes: group.probes.filter { $0.verdict == .failing }.map(\.name),
        hasFailedAttempt: group.probes.contains { $0.consequence != .ignore && $0.lastOutcome != .passed },
        drainTime: drain.flatMap { $0.connections == 0 ? nil : Duration.milliseconds($0.remainingMilliseconds) }
      )
    }
  }
}

/// The nodes whose agents answer.
struct ClusterView: Sendable {
  var nodes: [String: NodeView]

  subscript(node: String, group: String) -> NodeView.Group? { nodes[node]?.groups[group] }

  func masters(of group: String) -> [String] { nodes.keys.filter { self[$0, group]?.isMaster == true }.sorted() }

  func problems(among names: [String]) -> [String] {
    names.flatMap { (node: String) in (nodes[node]?.problems ?? ["the agent does not answer"]).map { "\(node): \($0)" }
    }
  }

  func failingProbes(of groups: [String]) -> [String] {
    nodes.keys.sorted().flatMap { (node: String) in
      groups.flatMap { (group: String) -> [String] in
        (self[node, group]?.failingProbes ?? []).map {
          "\(node): probe \($0) of \(group) fails; see `baton probes` there"
        }
      }
    }
  }

  /// The longest gap if the master lost its power now: the time to detect that, and the time that the successor's hooks
  /// took when they last ran. Nil if one of them has never run.
  ///
  /// - Parameter handoverGap: The gap in a handover to a node. The VIPs do not wait for a `master` hook, so that hook counts
  ///   only as far as clients have waited for it there.
  func forecast(of group: String, on master: String, handoverGap: (String) -> Duration) -> Duration? {
    guard let state = self[master, group], var time = state.detectionTime, let next = state.standbys.first else {
      return nil
    }
    let awaited: [String] = [Hook.beforePromote.rawValue, Hook.master.rawValue]
    for hook in self[next, group]?.hooks ?? [] where awaited.contains(hook.name) {
      guard let run = hook.last else { return nil }
      let took: Duration = .milliseconds(run.tookMilliseconds)
      time += hook.name == Hook.master.rawValue ? min(took, handoverGap(next)) : took
    }
    return time
  }

  /// Nil unless a node drains connections.
  var drainTime: Duration? { nodes.values.flatMap(\.groups.values).compactMap(\.drainTime).max() }

  /// How masters and failback differ from an earlier view.
  func changes(since before: ClusterView) -> [String] {
    var changes: [String] = []
    for group in Set(before.nodes.values.flatMap(\.groups.keys)).sorted() {
      let was: [String] = before.masters(of: group)
      let now: [String] = masters(of: group)
      if was != now {
        let place: String = now.isEmpty ? "no node that answers" : now.joined(separator: " and ")
        let remedy: String = was.count == 1 ? "; run `baton handover \(group) --to \(was[0])`" : ""
        changes.append("\(group) is on \(place), and was on \(was.joined(separator: " and "))\(remedy)")
      }
      for node in nodes.keys.sorted() {
        guard let old = before[node, group], let new = self[node, group] else { continue }
        if old.holdsFailback != new.holdsFailback {
          changes.append("the failback of \(group) to \(node) is \(new.holdsFailback ? "now" : "no longer") held")
        }
        if let barred = new.barred, old.barred == nil {
          changes.append("\(node) bars the failback of \(group) to \(barred) for five minutes")
        }
      }
    }
    return changes
  }
}
