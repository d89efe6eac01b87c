// A change can take a group down although each host passes its own checks, as with a hook that stops the service.

import Health
import Settings

/// A group without a master, or without an eligible node.
struct Outage {
  let group: String
  let hasMaster: Bool
  let hasEligibleNode: Bool

  /// Nil if the group is served, or if no daemon has it.
  init?(of group: String, in daemons: [String: DaemonState]) {
    let views: [DaemonState.Group] = daemons.values.compactMap { $0.groups[group] }.filter { !$0.isAnycast }
    let masters: [String] = views.compactMap(\.master)
    // A master on a skipped host is taken to be healthy.
    let isEligible: Bool =
      views.contains { $0.isEligible == true || !$0.standbys.isEmpty } || masters.contains { daemons[$0] == nil }
    guard !views.isEmpty, masters.isEmpty || !isEligible else { return nil }
    (self.group, hasMaster, hasEligibleNode) = (group, !masters.isEmpty, isEligible)
  }

  var text: String {
    let cause: String = hasMaster ? "no node is healthy" : "it has no master"
    return "\(group) is down: \(cause)"
  }
}

/// Follows the groups that were served before the run, and that a step's file keeps. Pure.
struct OutageCheck {
  private let groups: [GroupSettings]
  private var downSince: [String: Duration] = [:]

  /// A service that somebody restarts meanwhile gets this long to return, besides the time that its probes need.
  private static let restartTime: Duration = .seconds(5)
  /// Without a master the VIPs are gone, so the wait is shorter.
  private static let electionTime: Duration = .seconds(2)

  init(_ step: Step, before: ClusterState) {
    let former: [String: DaemonState] = before.hosts.compactMapValues(\.daemon)
    groups = (step.file?.settings.groups ?? []).filter {
      before.master(of: $0.name) != nil && Outage(of: $0.name, in: former) == nil
    }
  }

  func outages(in daemons: [String: DaemonState]) -> [Outage] { groups.compactMap { Outage(of: $0.name, in: daemons) } }

  /// The outage that is still worth waiting for. An eligible node may be running a slow `before-promote` hook.
  ///
  /// - Throws: That a group has been down for too long, and that no node could take it.
  mutating func shortfall(_ daemons: [String: DaemonState], at time: Duration) throws(RolloutError) -> String? {
    let all: [Outage] = outages(in: daemons)
    downSince = Dictionary(all.map { ($0.group, downSince[$0.group] ?? time) }) { first, _ in first }
    let probes: [String: [ProbeSpecification]] = Dictionary(groups.map { ($0.name, $0.probes) }) { $1 }
    for outage in all where !outage.hasEligibleNode {
      let rise: Duration? = probes[outage.group]?.map { $0.interval * $0.rise }.max()
      let patience: Duration = (outage.hasMaster ? Self.restartTime : Self.electionTime) + (rise ?? .zero)
      guard let since = downSince[outage.group], time - since >= patience else { continue }
      let causes: [String] = daemons.keys.sorted().flatMap { (node: String) -> [String] in
        (daemons[node]?.groups[outage.group]?.faults ?? []).map { printable("\(node): \($0)") }
      }
      let hint: String = "see with `baton status` whether \(outage.group) is back, since no file undoes what a hook did"
      throw RolloutError(.failed, outage.text, details: causes, hint: hint)
    }
    return all.first?.text
  }
}
