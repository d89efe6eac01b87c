// Wording that the command line, the page and the log share for a status.

import Base

/// Whether an address is where the state of its group says.
package enum Presence {
  case expected, missing, stray, draining
}

extension GroupReport {
  package func member(_ node: String) -> GroupNodeReport? { nodes.first { $0.node == node } }

  /// The role of a node's database, if it is the only reason for the state `fault`. Such a fault is harmless.
  package func otherRole(of node: String) -> String? { member(node)?.otherRole?.rawValue }

  /// Whether Baton announces its VIPs by BGP.
  package var usesBGP: Bool { virtualAddresses.first?.announced != nil }

  /// Compares what the kernel of the reporting node has with what its state calls for.
  package func presence(of address: VirtualAddressReport, on node: String) -> Presence {
    switch (state == .master, address.present) {
    case (true, true), (false, false): .expected
    case (true, false): .missing
    case (false, true): draining(on: node) == nil ? .stray : .draining
    }
  }

  /// The VIPs to show beside the master: all but those that its configuration lacks.
  package var listedAddresses: [VirtualAddressReport] { virtualAddresses.filter { !$0.unserved } }

  /// The addresses to show beside the master: its VIPs, or what the cloud moves for a group that has none.
  package var addressTexts: [String] {
    guard virtualAddresses.isEmpty else { return listedAddresses.map { "\($0.address)/\($0.prefixLength)" } }
    return provider?.addresses ?? healthPort.map { ["health port \($0.port)"] } ?? []
  }

  /// All standbys, best first, with a mark on those that wait for the operator or whose service fails.
  package var standbyNames: [String] {
    standbys.map { serviceFailure(on: $0) == nil ? $0.node : "\($0.node) (probe fails)" }
      + manualStandbys.map { "\($0.node) (by handover)" }
      + replicas.map { "\($0.node) (once promoted)" }
      + nodes.filter { $0.standsByUnhealthy == true }.map { "\($0.node) (probe fails)" }
  }

  /// Notes on moves that are under way or held back. None of them is a fault.
  package var moveNotes: [String] { rideThroughNotes + drainingNotes + failbackNotes + dampingNotes }

  /// Says that failback is held, and how to resume it. The operator asked for this, so it is not a warning.
  package var failbackNotes: [String] {
    let note = { (node: String) -> String in
      "failback to \(node) is held after a manual handover; \(handoverAdvice(to: node, "moves it back"))"
    }
    let lasting: [String]? = manualHandover.map { [note($0.failbackTo)] }
    if let move = pendingMove, !move.isUrgent { return [move.note(group: name)] + (lasting ?? []) }
    // A handover to any other node would be a manual one again.
    return lasting ?? nodes.filter { $0.failbackHeld == true }.map { note($0.node) }
  }

  /// Says that repeated failures delay a failback, and how to end the delay.
  package var dampingNotes: [String] {
    nodes.compactMap { (node: GroupNodeReport) -> String? in
      if let wait = patternWait, electedMaster != nil, node.failbackHeld != true, wouldFailBack(to: node.node) {
        let advice: String = handoverAdvice(to: node.node, "moves it now")
        return "failback to \(node.node) waits \(wait), since a failure has followed the VIP; \(advice)"
      }
      guard let seconds = node.failbackDampedSeconds else { return nil }
      let wait = "\(seconds) s more, since it has lost \(name) repeatedly"
      if isAnycast { return "\(node.node) waits \(wait)" }
      guard wouldFailBack(to: node.node) else { return nil }
      return "failback to \(node.node) waits \(wait); \(handoverAdvice(to: node.node, "moves it now"))"
    }
  }

  /// Whether a node would preempt the master if nothing held it back.
  func wouldFailBack(to node: String) -> Bool {
    guard preempt, node != master, let candidate = member(node) else { return false }
    guard let holder = master.flatMap(member) else { return true }
    let own = candidate.effectivePriority ?? candidate.priority
    let other = holder.effectivePriority ?? holder.priority
    return own == other ? candidate.rank ?? 0 < holder.rank ?? .max : own > other
  }

  /// The handover to a node and its effect, or why that node could not take the group.
  func handoverAdvice(to node: String, _ effect: String) -> String {
    let standby: GroupNodeReport? = (standbys + manualStandbys).first { $0.node == node }
    if let standby, obstacle(to: standby) == nil {
      return "\(safety == .vrrp ? "a handover on the master" : "`baton handover \(name) --to \(node)`") \(effect)"
    }
    let reason: String? = standby.flatMap { obstacle(to: $0) } ?? member(node)?.noStandbyReason
    return "\(node) cannot take over now" + (reason.map { ": \($0)" } ?? "")
  }

  /// The provider's state on the reporting node; nil if unknown, or if a finding already reports it.
  package func providerNote(on node: String) -> String? {
    guard let provider, provider.failure == nil else { return nil }
    switch provider.view {
    case .here: return "the cloud points at \(node)"
    case .elsewhere, .nowhere: return nil
    case .unknown where provider.moving: return "the cloud is being moved to \(node)"
    case .unknown: return provider.credentials == .good ? "the cloud accepts the credentials of \(node)" : nil
    }
  }

  /// What status and log say of a master that is not heard and yet answers pings.
  package static func blockedHeartbeats(of node: String) -> String {
    "heartbeats from \(node) are blocked, but it still serves the VIP, so this node does not take over; "
      + "check the firewalls for the heartbeat port, and that key, cluster name and port are the same on all nodes"
  }

  /// What status and log say of several primaries.
  package static func conflictNote(_ nodes: [String]) -> String {
    "two primaries: the databases on \(nodes.joined(separator: " and ")) accept writes"
  }

  // MARK: Words that differ with anycast

  /// Nil with anycast, where `master` only names one of the serving nodes.
  package var electedMaster: String? { isAnycast ? nil : master }

  /// Introduces a node's `noStandbyReason`.
  package var unfitLabel: String { isAnycast ? "does not serve" : "no standby" }

  package var servedText: String {
    guard isAnycast else { return master.map { "the master is \($0)" } ?? "no master" }
    return servers.isEmpty ? "no node serves" : "served by \(servers.joined(separator: ", "))"
  }

  /// Says which nodes serve the group; renderers emphasise `subject`.
  package var holder: (prefix: String, subject: String) {
    electedMaster.map { ("master ", $0) } ?? (isAnycast ? "anycast, " : "", servedText)
  }

  /// The word for a node's state in this group. A backup that could take over is called a standby.
  package func word(for state: State, of node: String) -> String {
    switch state {
    case .master where isAnycast: "serving"
    case .backup where isAnycast: "withdrawn"
    case .backup where (standbys + manualStandbys).contains { $0.node == node }: "standby"
    default: state.rawValue
    }
  }
}

extension StatusReport {
  /// The period that the agent's counters cover.
  package var sinceStart: String { "since the agent started \(coarse(.milliseconds(uptimeMilliseconds))) ago" }

  /// The state of the reporting node in a group, and why. Maintenance comes first: the reason of the last transition may be older.
  package func localState(in group: GroupReport, for span: String) -> String {
    if let role = group.otherRole(of: node) { return "the database on \(node) is a \(role)" }
    let reason: String = group.reason.isEmpty ? "" : ": \(group.reason)"
    return switch group.state {
    case .witness: "\(node) is a witness: it votes, but holds no VIPs"
    case .master where group.isAnycast: "\(node) has been serving for \(span)"
    case .backup where group.isAnycast: "\(node) does not serve\(maintenance.on ? ": in maintenance" : reason)"
    case .backup where maintenance.on: "\(node) is backup: in maintenance"
    case .backup, .master: "\(node) has been \(group.word(for: group.state, of: node)) for \(span)\(reason)"
    case .initial, .fault: "\(node) has been in \(group.state.rawValue) state for \(span)\(reason)"
    }
  }
}

extension MaintenanceReport {
  package func endText(at now: Timestamp) -> String {
    until.map { "until \($0), \(max($0 - now, .zero).readable) from now" } ?? "until `baton maintenance off`"
  }
}

extension BGPSessionReport {
  /// `192.0.2.1 (AS 65000)`
  package var title: String { "\(peer) (AS \(autonomousSystem))" }

  /// Why it is not established; nil while it is.
  package var trouble: String? { isUp ? nil : lastError?.message ?? "no answer yet" }

  /// `2 prefixes`
  package var announcedText: String { counted(announced, "prefix", plural: "prefixes") }
}
