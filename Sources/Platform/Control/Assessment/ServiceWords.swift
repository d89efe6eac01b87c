// How virtual services read. The command line and the page say the same of them.

import Base

extension ServiceReport.State {
  package var words: String {
    switch self {
    case .serving: "serving"
    case .sorry: "sorry server"
    case .desperate: "no healthy server"
    }
  }
}

extension ServicesOfGroup {
  /// What there is to say beside a service's state.
  ///
  /// - Parameter node: The reporting one.
  /// - Returns: The text, and how grave that is; nil when all is as it should be.
  package func note(on service: ServiceReport, by node: String) -> (text: String, severity: Finding.Severity?) {
    if let problem = service.problem { return (problem, .bad) }
    if service.state == .sorry, let sorryServer = service.sorryServer {
      return ("new connections go to \(sorryServer)", .bad)
    }
    if service.weight < service.quorum { return ("below the minimum weight of \(service.quorum)", .warning) }
    if master == node { return (service.scheduler, nil) }
    return (master.map { "active on \($0)" } ?? "the group has no master", nil)
  }
}

extension ServicesOfGroup {
  /// How grave it is how a service stands; nil when it serves as it should.
  package func severity(of service: ServiceReport, by node: String) -> Finding.Severity? {
    service.state == .serving ? note(on: service, by: node).severity : .bad
  }
}

extension ServicesReport {
  /// What is wrong with services. The same in several groups is said once.
  package var findings: [Finding] {
    var findings: [Finding] = []
    for group in groups {
      for service in group.services {
        guard let severity = group.severity(of: service, by: node) else { continue }
        let words = service.state == .desperate ? service.state.words : group.note(on: service, by: node).text
        findings.append(Finding(severity: severity, text: "services: \(words)", groups: [group.name]))
      }
    }
    return findings.merged
  }
}

extension ServiceReport {
  /// The connections that its servers have now.
  package var connections: Int { servers.compactMap(\.connections).reduce(0, +) }
}

extension ServerReport {
  /// What its probe amounts to, unless an operator keeps new connections from it.
  package var state: String { drain.map { $0.done ? "drained" : "draining" } ?? verdict.rawValue }

  /// For how much longer it is drained, or why it fails; empty when there is nothing to say.
  package func note(at now: Timestamp) -> String {
    guard let drain else { return failure ?? "" }
    return drain.until.map { "for \(max($0 - now, .zero).readable) more" } ?? "until `baton drain --end`"
  }
}
