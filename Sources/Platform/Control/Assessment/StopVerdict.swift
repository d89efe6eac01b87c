// The verdict that `apply`, the Ansible role and the package's scripts read before they stop or restart a daemon.

extension StopObstacle {
  fileprivate init?(
    _ group: GroupReport,
    stopping node: String,
    leaving: Set<String>,
    losesVIPs: (GroupNodeReport) -> Bool
  ) {
    let successor: GroupNodeReport? = group.state == .master ? group.successor(afterStopOf: node) : nil
    if group.state == .master, successor == nil {
      self = group.hasUnknownStandbys ? .unknownStandby : .noStandby
    } else if group.needsVote(of: node, leaving: leaving) {
      self = .noMajority
    } else {
      // This comes last, because `apply` judges it anew by its own file and must still see the other obstacles.
      guard let successor, successor.missingAddresses != nil, losesVIPs(successor) else { return nil }
      self = .missingAddresses
    }
  }
}

extension GroupReport {
  /// The node that serves the group once this one has stopped. A stop prefers a node that has all VIPs.
  package func successor(afterStopOf node: String) -> GroupNodeReport? {
    let healthy: [GroupNodeReport] = standbys
    let others: [GroupNodeReport] = healthy.isEmpty ? nodes.filter { $0.standsByUnhealthy == true } : healthy
    let candidates: [GroupNodeReport] = cover(for: node, among: isAnycast ? nil : others)
    return candidates.first { $0.missingAddresses == nil } ?? candidates.first
  }

  /// Whether a node fails only `gateway` or `interface` probes. It may take over once the others have stopped, but is no
  /// successor to count on, since clients may not reach it.
  package var hasNodeWithoutNetwork: Bool {
    let network: [String] = probes.filter { $0.kind == .gateway || $0.kind == .interface }.map(\.name)
    return nodes.contains { member in
      let failing: [String] = member.probes.filter(\.outcome.isFailure).map(\.name)
      return member.state == .fault && !failing.isEmpty && failing.allSatisfy(network.contains)
    }
  }
}

extension StatusReport {
  /// The running nodes in maintenance. They still vote, but may have been told that they can be rebooted.
  package var nodesInMaintenance: Set<String> {
    Set(nodes.filter { $0.maintenance && ($0.state == .alive || $0.state == .suspect) }.map(\.name))
  }

  /// How many groups have clients on a node, which is their master or drains.
  package func groupsServed(by node: String) -> Int {
    groups.count { $0.master == node || $0.draining(on: node) != nil }
  }

  /// The report with `safeToStop` and each `stopObstacle`.
  ///
  /// - Parameter losesVIPs: Whether the file on disk still has one of the `missingAddresses` of a group's successor. The
  ///   others do not count, because a rollout removes a VIP on the standbys first.
  package func addingStopVerdict(losesVIPs: (_ group: String, _ successor: GroupNodeReport) -> Bool) -> StatusReport {
    var report: StatusReport = self
    let leaving: Set<String> = nodesInMaintenance
    for (index, group) in groups.enumerated() {
      report.groups[index].stopObstacle = StopObstacle(group, stopping: node, leaving: leaving) {
        losesVIPs(group.name, $0)
      }
    }
    report.safeToStop = report.groups.allSatisfy { $0.stopObstacle == nil }
    return report
  }
}
