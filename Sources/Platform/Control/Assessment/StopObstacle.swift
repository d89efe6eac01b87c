// The verdict that `apply`, the Ansible role and the package's scripts read before they stop or restart a daemon.

/// Why a group's VIPs would go down if the reporting node stopped now.
package enum StopObstacle: String, LenientWord {
  case noStandby = "no-standby"
  /// Only a VRRP router outside the cluster could take over.
  case unknownStandby = "unknown-standby"
  case noMajority = "no-majority"

  package static var standIn: StopObstacle { .noStandby }

  fileprivate init?(_ group: GroupReport, stopping node: String) {
    // VIPs that the successor's configuration lacks do not count: a rollout removes a VIP on the standbys first.
    if group.state == .master, group.cover(for: node).isEmpty {
      self = group.hasUnknownStandbys ? .unknownStandby : .noStandby
    } else {
      guard group.needsVote(of: node) else { return nil }
      self = .noMajority
    }
  }
}

extension StatusReport {
  /// The report with `safeToStop` and each `stopObstacle`. The daemon adds them, and tools only to an older daemon's.
  package var withStopVerdict: StatusReport {
    guard safeToStop == nil else { return self }
    var report: StatusReport = self
    for index in groups.indices { report.groups[index].stopObstacle = StopObstacle(groups[index], stopping: node) }
    report.safeToStop = report.groups.allSatisfy { $0.stopObstacle == nil }
    return report
  }
}
