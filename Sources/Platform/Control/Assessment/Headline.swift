// The verdict with which `baton status` and the page open.

import Base

package struct Headline {
  /// Nil while every group is served.
  package let outage: OutageHeadline?
  /// The findings of the status and of the virtual services, most severe first.
  package let allFindings: [Finding]
  /// The findings that the headline does not already cover.
  package let findings: [Finding]
  private let groups: [GroupReport]
  private let node: String

  package init(_ status: StatusReport, availability: [AvailabilityReport] = [], services: ServicesReport? = nil) {
    let all: [Finding] = (status.findings + (services?.findings ?? [])).merged
    let outage = OutageHeadline(status.groups, at: status.time, availability)
    (self.outage, allFindings) = (outage, all)
    findings = outage?.remaining(all) ?? all
    (groups, node) = (status.groups, status.node)
  }

  /// `notice` for a healthy cluster.
  package var severity: Finding.Severity { outage == nil ? findings.first?.severity ?? .notice : .bad }

  /// `Healthy`, or `web is down`.
  package var title: String {
    if let outage { return outage.title }
    return switch severity {
    case .notice: "Healthy"
    case .warning, .exposed: "Degraded"
    case .bad: "Critical"
    }
  }

  /// A sentence that says whether the VIPs are served; nil during an outage, whose title says that.
  package var summary: String? {
    guard outage == nil else { return nil }
    return severity == .notice ? healthySummary : troubledSummary
  }

  private var healthySummary: String {
    guard groups.count == 1, let group = groups.first else {
      let manual: Int = groups.count { $0.firstStandby?.takeover == .byHandover }
      return manual == 0
        ? "All \(groups.count) groups are served, and can lose a node."
        : "All \(groups.count) groups are served, and \(manual) can move only by `baton handover`."
    }
    guard let (standby, takeover) = group.firstStandby else { return "\(group.name) is \(group.servedText)." }
    return "\(group.master ?? "No node") is master of \(group.name), and \(standby.node) \(takeover.readiness)."
  }

  private var troubledSummary: String {
    let (critical, exposed): (Set<String>, Set<String>) = (names(at: .bad), names(at: .exposed))
    let doubted: [String] = groups.filter { critical.contains($0.name) || $0.mayMissClients(on: node) }.map(\.name)
    if groups.count == 1, let group = groups.first {
      return doubted.isEmpty ? group.servedSummary(isExposed: !exposed.isEmpty) : group.doubtfulSummary
    }
    guard doubted.isEmpty else {
      let rest: Int = groups.count - doubted.count
      return "Clients of \(abridged(doubted, to: 3)) may not be served"
        + (rest == 0 ? "." : ", but those of \(counted(rest, "other group")) are.")
    }
    return "All \(groups.count) groups are served"
      + (exposed.isEmpty ? "." : ", but \(exposed.count) may not survive a failover.")
  }

  /// The groups that have a finding of this severity.
  private func names(at severity: Finding.Severity) -> Set<String> {
    Set(allFindings.filter { $0.severity == severity }.flatMap(\.groups))
  }

  /// The headline and its causes if the cluster is `Critical`; otherwise nothing.
  package var criticalLines: [String] {
    outage == nil && severity == .bad ? lines + findings.filter { $0.severity == .bad }.map(\.text) : []
  }

  /// The headline as plain text.
  package var lines: [String] { outage?.lines ?? [title + (summary.map { ": \($0)" } ?? "")] }
}

extension GroupReport.Takeover {
  fileprivate var readiness: String {
    switch self {
    case .automatic: "is ready to take over"
    case .byHandover: "takes over only by `baton handover`"
    case .oncePromoted: "takes over once it is promoted"
    }
  }
}

extension GroupReport {
  /// Whether some clients may go unserved for a cause that is only a warning.
  fileprivate func mayMissClients(on node: String) -> Bool {
    master == nil || virtualAddresses.contains(where: \.unserved) || !masterFindings(on: node).isEmpty
      || nodes.contains { $0.state == .master && (($0.lacking ?? 0) > 0 || $0.full == true) }
  }

  fileprivate func servedSummary(isExposed: Bool) -> String {
    guard let master = electedMaster else { return "\(name) is \(servedText)." }
    let start: String = "\(master) serves \(name)"
    if standbyNames.isEmpty, isExposed, !hasUnknownStandbys { return "\(start), and has no standby." }
    if isExposed { return "\(start), but a failover may not work." }
    guard let (standby, takeover) = firstStandby, serviceFailure(on: standby) == nil else { return "\(start)." }
    return "\(start), and \(standby.node) \(takeover.readiness)."
  }

  fileprivate var doubtfulSummary: String {
    if unknownHolder != nil { return "No node serves \(name), but an unknown host answers at its VIP." }
    guard let master else { return "No node serves \(name) yet." }
    let holders: String =
      isAnycast
      ? "\(name) is announced"
      : servers.count > 1
        ? "\(servers.joined(separator: " and ")) are master of \(name)" : "\(master) is master of \(name)"
    return "\(holders), but clients may not be served."
  }
}

/// A span that changes seldom, so that a display stays quiet: `40 s`, `3 min`, `5 h`, `12 d`.
package func coarse(_ span: Duration) -> String {
  let seconds: Int64 = max(span.components.seconds, 0)
  return switch seconds {
  case ..<120: "\(seconds) s"
  case ..<7_200: "\(seconds / 60) min"
  case ..<172_800: "\(seconds / 3_600) h"
  default: "\(seconds / 86_400) d"
  }
}
