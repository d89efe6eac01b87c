// Problems for the operator, most severe first. A problem shared by many groups is reported once.

import Base

/// Something that is not as it should be.
package struct Finding: Hashable, Sendable {
  package enum Severity: Int, Comparable, Sendable {
    /// The service runs; its safety is less than was meant.
    case warning
    /// Clients may get no answer, or two.
    case bad

    package static func < (a: Severity, b: Severity) -> Bool { a.rawValue < b.rawValue }
  }

  package var severity: Severity
  /// What is wrong, in words.
  package var text: String
  /// The groups that it concerns; none when it concerns the hosts.
  package var groups: [String] = []

  package init(severity: Severity, text: String, groups: [String] = []) {
    (self.severity, self.text, self.groups) = (severity, text, groups)
  }
}

extension StatusReport {
  /// All that is not as it should be, the gravest first.
  package var findings: [Finding] {
    var findings = hostFindings
    var places: [Finding: Int] = [:]
    for group in groups {
      for finding in group.findings(on: node) {
        if let place = places[finding] {
          findings[place].groups.append(group.name)
        } else {
          places[finding] = findings.count
          findings.append(Finding(severity: finding.severity, text: finding.text, groups: [group.name]))
        }
      }
    }
    return findings.filter { $0.severity == .bad } + findings.filter { $0.severity == .warning }
  }

  private var hostFindings: [Finding] {
    var findings: [Finding] = []
    for node in nodes where !node.isHere {
      let isServing: Bool = groups.contains { $0.heartbeatsBlocked == true && $0.master == node.name }
      if let text = isServing ? "no heartbeats from \(node.name)" : node.trouble(at: time) {
        findings.append(Finding(severity: .warning, text: text))
      }
      for path in node.paths where node.state == .alive {
        let name = "path \(path.index) to \(node.name)"
        if let problem = path.problem {
          findings.append(Finding(severity: .warning, text: "\(name): \(problem)"))
        } else if path.state == .down || path.state == .unknown {
          findings.append(Finding(severity: .warning, text: "\(name): no heartbeats received"))
        }
      }
    }
    findings += [unappliedFile?.note, maintenanceNote, disagreementNote, stateNote, journal?.note].compactMap(\.self)
      .map { Finding(severity: .warning, text: $0) }
    findings += (nodeNotes + (bgp?.notes ?? [])).map { Finding(severity: .warning, text: $0) }
    // A witness answers for nothing.
    guard let lease, !isOfWitness else { return findings }
    switch lease.gate {
    case .on: break
    case .off:
      findings.append(
        Finding(severity: .warning, text: "the gate (self-fencing) is off: VIPs may stay up if the agent hangs")
      )
    case .unavailable:
      findings.append(
        Finding(
          severity: .warning,
          text: "the gate (self-fencing) is unavailable: \(lease.gateProblem ?? "unknown cause")"
        )
      )
    }
    if lease.guardian == nil {
      findings.append(Finding(severity: .warning, text: "the guardian (watchdog process) is not running on \(node)"))
    }
    return findings
  }
}

extension NodeReport {
  /// Why it cannot be counted on; nil when it can.
  fileprivate func trouble(at time: Timestamp) -> String? {
    switch state {
    // A suspicion is over before anybody has read of it.
    case .alive, .suspect: maintenanceNote(at: time) ?? clockTrouble
    case .dead: "\(name) is dead"
    case .leaving: "\(name) is shutting down"
    case .unknown: "\(name) has not been seen since this agent started"
    }
  }
}

extension NodeReport {
  /// The lease reckons with clocks whose rates differ by 1 % (10,000 parts per million).
  private static let greatestDrift = 5_000.0

  private var clockTrouble: String? {
    guard let drift = clockDriftPartsPerMillion, drift.magnitude > Self.greatestDrift else { return nil }
    let percent = (drift.magnitude / 1_000).rounded() / 10
    return
      "the clock of \(name) runs \(percent) % \(drift > 0 ? "faster" : "slower") than the local one; more than 1 % makes "
      + "leases unsafe"
  }
}

extension GroupReport {
  /// The probe that forbids the reporting node to hold it, in the journal's words; nil when none does.
  private var probeFailure: String? {
    probes.first { $0.verdict == .failing && $0.consequence == "ineligible" }
      .map { "probe \($0.name) fails\($0.lastOutcome.map { ": \($0)" } ?? "")" }
  }

  /// What is wrong with it; the texts do not name it, so that they are the same for many groups.
  package func findings(on node: String) -> [Finding] {
    var bad = misplacements(on: node)
    if isAnycast ? servers.isEmpty : master == nil { bad.insert(isAnycast ? servedText : "no master", at: 0) }
    if servers.count > 1, !isAnycast {
      bad.insert("split brain: \(servers.joined(separator: " and ")) are master", at: 0)
    }
    var warnings = [allUnhealthyNote].compactMap(\.self) + disagreementNotes + self.warnings
    if hasNoOtherNode { warnings.insert(lastNodeNote, at: 0) }
    if isAnycast {
      warnings += nodes.filter { $0.state == .fault && $0.node != node }.map {
        "\($0.node) does not serve: \($0.noStandbyReason ?? "not eligible")"
      }
    }
    if state == .fault, otherRole(of: node) == nil {
      warnings.append("\(node) is in fault state: \(probeFailure ?? reason)")
    }
    warnings += probes.compactMap { probe in probe.warning.map { "probe \(probe.name): \($0)" } }
    return bad.map { Finding(severity: .bad, text: $0) } + primaryFindings + [pendingFinding].compactMap(\.self)
      + routeFindings
      + providerFindings(on: node) + warnings.map { Finding(severity: .warning, text: $0) }
  }
}
