// The one list of problems that status, `diagnose` and the page render. A new finding is one call of `add`, in
// HostFindings.swift or GroupFindings.swift.

import Base

package struct Finding: Hashable, Sendable {
  package enum Severity: Comparable, Sendable {
    /// Worth knowing; the cluster still counts as healthy.
    case notice
    /// The service runs with less protection than configured.
    case warning
    /// The service runs, but a failover would not work. `diagnose` fails from here on.
    case exposed
    /// Clients may get no answer, or two.
    case bad
  }

  package var severity: Severity
  /// Avoids the group's name, so that equal findings of many groups merge.
  package var text: String
  /// Empty for a finding about the hosts.
  package var groups: [String]
  /// Short forms for the nodes' cards on the page, by node.
  package var labels: [String: String]
  /// Whether a part of this host has failed. Status prints that in red, even if a failover would still work.
  package var isFault: Bool = false
  /// Whether it predicts the result of a future failure. The headline of an outage leaves such findings out.
  package var isForecast: Bool
  /// Whether it is one of the notices about a stall, which a brief status sums up in `stallNote`.
  package var isAboutStall: Bool = false

  package init(
    severity: Severity,
    text: String,
    groups: [String] = [],
    labels: [String: String] = [:],
    isForecast: Bool = false
  ) {
    (self.severity, self.text, self.groups, self.labels) = (severity, text, groups, labels)
    self.isForecast = isForecast
  }

  /// The text, after the names of its groups.
  package var line: String { groups.isEmpty ? text : "\(abridged(groups, to: 8)): \(text)" }
}

extension [Finding] {
  /// Adds nothing if `text` is nil.
  mutating func add(
    _ severity: Finding.Severity,
    _ text: String?,
    labels: [String: String] = [:],
    isFault: Bool = false,
    isForecast: Bool = false,
    isAboutStall: Bool = false
  ) {
    guard let text else { return }
    var finding = Finding(severity: severity, text: text, labels: labels, isForecast: isForecast)
    (finding.isFault, finding.isAboutStall) = (isFault, isAboutStall)
    append(finding)
  }

  /// Most severe first, with one entry for a problem that several groups share.
  package var merged: [Finding] {
    var result: [Finding] = []
    var places: [Finding: Int] = [:]
    for finding in self {
      let key = Finding(severity: finding.severity, text: finding.text)
      guard let place = places[key] else {
        places[key] = result.count
        result.append(finding)
        continue
      }
      if result[place].groups.last != finding.groups.last { result[place].groups += finding.groups }
    }
    return result.sorted { $0.severity > $1.severity }
  }
}

extension StatusReport {
  package var findings: [Finding] { (hostFindings + groups.flatMap { $0.findings(on: node) }).merged }
}
