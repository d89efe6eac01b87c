// Notes on routed groups: BGP sessions that are down, unannounced VIPs, and anycast.

import Base

extension BGPSessionReport {
  /// `192.0.2.1 (AS 65000)`
  package var title: String { "\(peer) (AS \(autonomousSystem))" }

  /// Why it is not established; nil while it is.
  package var trouble: String? { isUp ? nil : lastError?.message ?? "no answer yet" }

  /// `2 prefixes`
  package var announcedText: String { counted(announced, "prefix", plural: "prefixes") }
}

extension BGPReport {
  /// One sentence per speaker or session problem. The groups' notes give the effect on clients.
  package var notes: [String] {
    if let problem { return ["the BGP speaker is not running: \(problem)"] }
    return sessions.flatMap { (session: BGPSessionReport) -> [String] in
      session.trouble.map { ["BGP session with \(session.title) is down: \($0)"] }
        ?? session.withheld.map { "BGP session with \(session.title): \($0)" }
    }
  }
}

extension GroupReport {
  /// Whether Baton announces its VIPs by BGP.
  package var usesBGP: Bool { virtualAddresses.first?.announced != nil }

  /// The nodes that serve it, and have a session for every VIP where one is needed.
  package var reachableServers: [String] { nodes.filter { $0.state == .master && $0.unrouted ?? 0 == 0 }.map(\.node) }

  /// The nodes that would take it over by `baton handover`, and not otherwise.
  package var manualStandbys: [GroupNodeReport] { nodes.filter { $0.awaitsHandover == true && $0.state == .backup } }

  /// All standbys, best first, with a mark on those that wait for the operator.
  package var standbyNames: [String] {
    standbys.map(\.node) + manualStandbys.map { "\($0.node) (by handover)" }
      + replicas.map { "\($0.node) (once promoted)" }
  }

  /// What people call a node's state in it.
  package func word(for state: State) -> String {
    switch state {
    case .master where isAnycast: "serving"
    case .backup where isAnycast: "withdrawn"
    default: state.rawValue
    }
  }

  /// The nodes without a session. That is bad where no other node announces the VIPs.
  package var routeFindings: [Finding] {
    nodes.compactMap { (node: GroupNodeReport) -> Finding? in
      guard let count = node.unrouted, count > 0 else { return nil }
      let (some, text): (Bool, String) = (count < virtualAddresses.count, "\(node.node) has no BGP session")
      let lack: String = some ? "\(text) for \(counted(count, "VIP"))" : text
      guard node.state == .master, reachableServers.isEmpty else { return Finding(severity: .warning, text: lack) }
      return Finding(severity: .bad, text: "\(lack), so the routers do not send clients there")
    }
  }

  /// The move that waits for the operator, if clients suffer meanwhile.
  package var pendingFinding: Finding? {
    guard let move = pendingMove, move.isUrgent else { return nil }
    return Finding(severity: move.cause == .noMaster ? .bad : .warning, text: move.note(group: name))
  }

  /// What is said of a group that one more failure takes down.
  package var lastNodeNote: String { isAnycast ? "no second node serves" : "no standby" }

  /// `served by alpha, beta`
  package var servedText: String { servers.isEmpty ? "no node serves" : "served by \(servers.joined(separator: ", "))" }

  /// What would happen to an anycast group if one of its nodes died now.
  var anycastForecast: String {
    let serving: [String] = reachableServers
    guard let first = serving.first else { return "no node serves and announces it, so the VIPs are down" }
    guard serving.count > 1 else { return "if \(first) fails now, the VIPs go down: no other node serves" }
    return "if one of \(serving.count) nodes fails now, the others get its clients once the routers drop its route"
      + (usesBGP ? " (after a power failure, that takes the hold time)" : "")
  }
}
