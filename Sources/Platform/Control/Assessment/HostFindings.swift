// Findings about the reporting node, its peers and the paths between them.

import Base

extension StatusReport {
  var hostFindings: [Finding] {
    var list: [Finding] = nodes.filter { !$0.isHere }.flatMap(peerFindings)
    list += outdatedFindings
    for peer in unsupportedPeers {
      list.add(.warning, "\(peer.problem); \(peer.remedy)", labels: [peer.node: "runs an unsupported release"])
    }
    let label: String =
      unappliedFile?.isRefused == true ? "refused its file on disk" : "its file on disk is not in force"
    list.add(.warning, unappliedFile?.note, labels: [node: label], isFault: unappliedFile?.isRefused == true)
    if maintenance.on { list.add(.warning, "\(node) is in maintenance \(maintenance.endText(at: time))") }
    for member in nodes { list.add(.warning, missingKeyNote(member)) }
    list.add(.warning, safetyProblem)
    list.add(.notice, mixedVersions)
    list.add(.notice, longerTimeout, isAboutStall: true)
    for peer in nodes where !peer.isHere { list.add(.notice, longerTimeout(ofMaster: peer)) }
    list.add(.warning, stateProblem.map { "terms and maintenance may be forgotten by the next start: \($0)" })
    list.add(.warning, journal.note)
    list.add(.warning, bgp?.problem.map { "the BGP speaker is not running: \($0)" })
    for session in bgp?.sessions ?? [] where bgp?.problem == nil {
      list.add(.warning, session.trouble.map { "BGP session with \(session.title) is down: \($0)" })
      if session.awaitsReset {
        let wait = "keeps its former settings until the other sessions are up, or their peers are removed"
        list.add(.warning, "BGP session with \(session.title) \(wait)")
      }
      for cause in session.withheld where session.isUp {
        list.add(.warning, "BGP session with \(session.title): \(cause)")
      }
    }
    if let plain: [String] = bgp?.plainPaths, !plain.isEmpty {
      let text: String =
        "\(node) has not prepended its AS path yet: if it crashes now, routers may keep its route for the hold time"
      list.append(Finding(severity: .notice, text: text, groups: plain))
    }
    // A witness has no VIPs to fence.
    guard !isOfWitness else { return list }
    switch lease.gate {
    case .on: break
    case .off: list.add(.warning, "the gate (self-fencing) is off: VIPs may stay up if the agent hangs")
    case .unavailable:
      list.add(
        .warning,
        "the gate (self-fencing) is unavailable: \(lease.gateProblem ?? "unknown cause")",
        isFault: true
      )
    }
    if lease.guardian == nil {
      list.add(.warning, "the guardian (watchdog process) is not running on \(node)", isFault: true)
    }
    for (part, problem) in [("prober", proberProblem), ("helper", helperProblem)] {
      let text: String? = problem.map { "\(node) has no working \(part): \($0)" }
      list.add(.warning, text, labels: [node: "has no working \(part)"], isFault: true)
    }
    list.add(.notice, lease.renewalProblem.map { "lease is renewed by transactions in nf_tables: \($0)" })
    list.add(.notice, stallCount, isAboutStall: true)
    return list
  }

  private func peerFindings(_ peer: NodeReport) -> [Finding] {
    let name = peer.name
    var list: [Finding] = []
    list.add(.warning, refusedKeyNote(peer) ?? trouble(of: peer))
    for path in peer.paths {
      let isSilent = peer.state == .alive && (path.state == .down || path.state == .unknown)
      let problem: String? = path.problem ?? (isSilent ? "no heartbeats received" : nil)
      list.add(.warning, problem.map { "path \(path.index) to \(name): \($0)" }, isFault: path.problem != nil)
    }
    if peer.configurationMatches == false, !knowsOlderFile(beside: peer) {
      let text = "the configuration of \(name) differs from this node's"
      list.add(.warning, text, labels: [name: "runs another configuration"])
    }
    if peer.hearsUs == false {
      let text: String =
        "\(name) does not receive the heartbeats of \(node); check the firewalls in that direction, and the keys"
      // A node that receives nothing may receive no clients either. Without a quorum it soon makes itself master.
      let isNeeded = groups.contains { $0.master == name || $0.master == node && $0.standbys.first?.node == name }
      list.add(isNeeded ? .exposed : .warning, text, labels: [name: "does not hear \(node)"])
    }
    if peer.fileRefused == true {
      let text = "\(name) has refused its configuration file; `baton status` there says why"
      list.add(.warning, text, labels: [name: "refused its file on disk"])
    }
    for id in peer.conflictingKeyIDs ?? [] {
      let text: String =
        "key \(id) has different secrets on \(node) and \(name); copy one key file to all nodes, and reload"
      list.add(.warning, text, labels: [name: "has another secret for key \(id)"])
    }
    return list
  }

  private func trouble(of peer: NodeReport) -> String? {
    let name = peer.name
    if groups.contains(where: { $0.heartbeatsBlocked && $0.master == name }) {
      return "no heartbeats from \(name)"
    }
    switch peer.state {
    case .dead: return "\(name) is dead"
    case .leaving: return "\(name) has shut down"
    case .unknown: return "\(name) has not been seen since this agent started"
    // A suspicion is too brief to report.
    case .alive, .suspect: break
    }
    if peer.maintenance {
      let end: String? = peer.maintenanceUntil.map { " " + MaintenanceReport(on: true, until: $0).endText(at: time) }
      return "\(name) is in maintenance\(end ?? "")"
    }
    // Half of the 1 % that the lease allows for.
    guard let drift = peer.clockDriftPartsPerMillion, drift.magnitude > 5_000 else { return nil }
    let rate: String = "\((drift.magnitude / 1_000).rounded() / 10) % \(drift > 0 ? "faster" : "slower")"
    return "the clock of \(name) runs \(rate) than the local one; more than 1 % makes leases unsafe"
  }

  /// Says why a peer that is running is not heard.
  private func refusedKeyNote(_ peer: NodeReport) -> String? {
    guard let key = peer.refusedKeyID, let own = nodes.first(where: \.isHere)?.keyIDs else { return nil }
    let list: String = own.map { "key \($0)" }.joined(separator: " and ")
    return "\(peer.name) sends key \(key), but this node has \(own.contains(key) ? "another secret for it" : list); "
      + "copy the current key file to the node that lacks it, and run `baton reload` there"
  }

  /// Warns that a node lacks a key with which others would sign. A key further down the list is only the first step of
  /// a rotation.
  private func missingKeyNote(_ lacking: NodeReport) -> String? {
    guard let own = lacking.keyIDs, own.count < NodeReport.mostKeys else { return nil }
    for other in nodes {
      guard let first = other.keyIDs?.first, !own.contains(first) else { continue }
      return "\(lacking.name) lacks key \(first), so \(other.name) cannot sign with it yet; "
        + "add it to the key file of \(lacking.name), and reload there"
    }
    return nil
  }

  /// One short line for the notices about stalls. It is nil where a master's longer timeout says all that matters.
  package var stallNote: String? {
    let isMaster: Bool = groups.contains { $0.state == .master }
    guard isMaster || !nodes.contains(where: { !$0.isHere && longerTimeout(ofMaster: $0) != nil }) else { return nil }
    if timeout.cause != nil { return "after a stall, \(timeoutChange)" }
    guard stallCount != nil else { return nil }
    return "the agent has stalled \(counted(lease.timesLate, "time")) in \(coarse(.milliseconds(uptimeMilliseconds)))"
  }

  private var stallCount: String? {
    guard lease.timesLate > 0, !isOfWitness else { return nil }
    return "agent stalled for more than a heartbeat interval \(counted(lease.timesLate, "time")) \(sinceStart)"
  }

  private var timeoutChange: String {
    let length: String = Duration.milliseconds(timeout.milliseconds).readable
    return
      "the timeout of \(node) is \(length) instead of \(Duration.milliseconds(timeout.shortestMilliseconds).readable)"
  }

  private var longerTimeout: String? {
    guard let cause = timeout.cause else { return nil }
    let end: String? = timeout.until.map { "; it shortens after \(max($0 - time, .zero).readable) without a stall" }
    return "\(timeoutChange), because \(cause)\(end ?? "")"
  }

  /// A master's timeout is the failover time. Heartbeats do not say whether it was configured or has grown.
  private func longerTimeout(ofMaster peer: NodeReport) -> String? {
    guard let announced = peer.timeoutMilliseconds, announced > timeout.shortestMilliseconds,
      peer.state == .alive, !isOfWitness,
      groups.contains(where: { $0.electedMaster == peer.name && $0.safety != .vrrp })
    else { return nil }
    return "master \(peer.name) has a timeout of \(Duration.milliseconds(announced).readable), "
      + "so a failover takes that long if it falls silent"
  }

  private var mixedVersions: String? {
    let parts: [String] = nodes.compactMap(\.version).uniqued().map { (version: String) in
      "\(version) on \(nodes.filter { $0.version == version }.map(\.name).joined(separator: ", "))"
    }
    return parts.count > 1 ? "mixed versions: " + parts.joined(separator: "; ") : nil
  }
}
