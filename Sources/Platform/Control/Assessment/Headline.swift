// The verdict with which `baton status` and the page open.

package struct Headline {
  /// Nil while every group is served.
  package let outage: OutageHeadline?
  /// The findings of the status and of the virtual services, most severe first.
  package let allFindings: [Finding]
  /// The findings that the headline does not already cover.
  package let findings: [Finding]
  private let groups: [GroupReport]

  package init(_ status: StatusReport, availability: [AvailabilityReport] = [], services: ServicesReport? = nil) {
    let all: [Finding] = (status.findings + (services?.findings ?? [])).merged
    let outage = OutageHeadline(status.groups, at: status.time, availability)
    (self.outage, allFindings) = (outage, all)
    findings = outage?.remaining(all) ?? all
    groups = status.groups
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

  /// A sentence about a healthy cluster; nil for any other.
  package var summary: String? {
    guard severity == .notice else { return nil }
    guard groups.count == 1, let group = groups.first else {
      let manual: Int = groups.count { $0.firstStandby?.takeover == .byHandover }
      return manual == 0
        ? "All \(groups.count) groups are served, and can lose a node."
        : "All \(groups.count) groups are served, and \(manual) can move only by `baton handover`."
    }
    guard let (standby, takeover) = group.firstStandby else { return "\(group.name) is \(group.servedText)." }
    let readiness: String =
      switch takeover {
      case .automatic: "is ready to take over"
      case .byHandover: "takes over only by `baton handover`"
      case .oncePromoted: "takes over once it is promoted"
      }
    return "\(group.master ?? "No node") is master of \(group.name), and \(standby.node) \(readiness)."
  }

  /// The headline as plain text.
  package var lines: [String] { outage?.lines ?? [title + (summary.map { ": \($0)" } ?? "")] }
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
