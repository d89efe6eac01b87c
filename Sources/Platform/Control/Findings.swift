// Derives successors and problems from a report, so that the command line and the status page use the same words.

import Base

/// Whether an address is where the state of its group says.
package enum Presence {
  case expected, missing, stray, draining
}

extension GroupReport {
  /// The nodes that would take the group over, best first.
  package var standbys: [GroupNodeReport] {
    nodes.filter { !isAnycast && $0.node != master && $0.eligible == true && $0.state == .backup }
      .sorted { ($1.unrouted ?? 0, $0.effectivePriority ?? 0) > ($0.unrouted ?? 0, $1.effectivePriority ?? 0) }
  }

  /// Whether one node serves it, and no other does or could, not even by a handover.
  package var hasNoOtherNode: Bool {
    isAnycast ? servers.count == 1 : master != nil && standbys.isEmpty && manualStandbys.isEmpty && replicas.isEmpty
  }

  /// Compares what the kernel of the reporting node has with what its state calls for.
  package func presence(of address: VirtualAddressReport, on node: String) -> Presence {
    switch (state == .master, address.present) {
    case (true, true), (false, false): .expected
    case (true, false): .missing
    case (false, true): draining(on: node) == nil ? .stray : .draining
    }
  }

  /// Reports that the service is unhealthy on every node, and the effect; nil while a live node is eligible.
  package var allUnhealthyNote: String? {
    let live = nodes.filter { $0.eligible != nil }
    guard !live.isEmpty, manualStandbys.isEmpty, live.allSatisfy({ $0.eligible == false }) else { return nil }
    let holder = live.first { $0.state == .master }
    return "no reachable node is eligible" + (holder.map { ", so \($0.node) stays master" } ?? "")
  }

  /// What status and log say of a master that is not heard and yet answers pings.
  package static func blockedHeartbeats(of node: String) -> String {
    "heartbeats from \(node) are blocked, but it still serves the VIP, so this node does not take over; "
      + "check the firewalls for the heartbeat port, and that key, cluster name and port are the same on all nodes"
  }

  /// What other nodes' configurations say otherwise of the group, and the VIPs that are or would be lost.
  package var disagreementNotes: [String] {
    nodes.compactMap { node in
      node.elsewhere.map { "\(node.node) has \($0) in a different group: use the same configuration on all nodes" }
    } + addressNotes
  }

  /// Which addresses are not where they should be, as the reporting node sees it.
  package func misplacements(on node: String) -> [String] {
    virtualAddresses.compactMap { address in
      let place = "\(address.address) on \(address.interface)"
      return switch presence(of: address, on: node) {
      case .expected, .draining: nil
      case .missing: "\(place) is missing"
      case .stray: "\(place) is present though \(node) is not master"
      }
    }
  }
}

extension StatusReport {
  /// That other nodes are configured otherwise; nil while none is known to be.
  package var disagreementNote: String? {
    let different = nodes.filter { $0.configurationMatches == false }.map(\.name)
    guard !different.isEmpty else { return nil }
    return "the configuration of \(different.joined(separator: ", ")) differs from this node's"
  }

  /// The state of the reporting node in a group, and why. Maintenance comes first: the reason of the last transition may be older.
  package func localState(in group: GroupReport, for span: String) -> String {
    if let role = group.otherRole(of: node) { return "the database on \(node) is a \(role)" }
    let reason: String = group.reason.isEmpty ? "" : ": \(group.reason)"
    return switch group.state {
    case .witness: "\(node) is a witness: it votes, but holds no VIPs"
    case .master where group.isAnycast: "\(node) has been serving for \(span)"
    case .backup where group.isAnycast: "\(node) does not serve\(maintenance.on ? ": in maintenance" : reason)"
    case .backup where maintenance.on: "\(node) is backup: in maintenance"
    case .backup, .master: "\(node) has been \(group.state.rawValue) for \(span)\(reason)"
    case .initial, .fault: "\(node) has been in \(group.state.rawValue) state for \(span)\(reason)"
    }
  }

  /// The answer of `baton why` in one sentence.
  package func headline(of group: GroupReport) -> String {
    let span: String = (time - group.since).readable
    if group.isAnycast { return "\(group.name) (anycast): \(group.servedText); \(localState(in: group, for: span))." }
    let hiccup: String = group.rideThroughNotes.map { "; \($0)" }.joined()
    if group.master == node {
      return "\(node) has been master of \(group.name) for \(span): \(group.reason)\(hiccup)."
    }
    let master: String = group.master.map { "\($0) is master of \(group.name)" } ?? "\(group.name) has no known master"
    let move: String = group.pendingMove.map { "; \($0.note(group: group.name))" } ?? ""
    return "\(master); \(localState(in: group, for: span))\(move)\(hiccup)."
  }

  /// That the reporting node is in maintenance, and until when.
  package var maintenanceNote: String? {
    guard maintenance.on else { return nil }
    let end =
      maintenance.until.map { "until \($0), \(($0 - time).readable) from now" } ?? "until `baton maintenance off`"
    return "\(node) is in maintenance \(end)"
  }
}

extension StatusReport {
  /// Whether no node would take the group over if its master died now.
  package func hasNoSuccessor(_ group: GroupReport) -> Bool {
    if group.isAnycast { return group.reachableServers.count == 1 }
    guard let master = group.master else { return false }
    let isRouted: Bool = (group.standbys + group.manualStandbys + group.replicas).contains { $0.unrouted ?? 0 == 0 }
    return !isRouted || group.standbys.first?.providerFails == true
      || group.votes?.hasMajority(without: master) == false
  }

  /// What would happen to a group if the node that holds it died now.
  package func forecast(for group: GroupReport) -> String {
    if group.isAnycast { return group.anycastForecast }
    if group.heartbeatsBlocked == true {
      return "heartbeats are blocked: a takeover waits until the VIP stops answering"
    }
    guard let master = group.master else { return "no master, so the VIPs are down" }
    guard
      let next = group.standbys.first ?? group.manualStandbys.max(by: { $0.priority < $1.priority })
        ?? group.replicas.first
    else {
      return "if \(master) fails now, the VIPs go down: there is no standby"
    }
    guard group.votes?.hasMajority(without: master) ?? true else {
      return "if \(master) fails now, the VIPs go down: quorum would be lost"
    }
    if next.otherRole != nil { return "if \(master) fails now, the VIPs follow as soon as a replica is promoted" }
    if group.standbys.isEmpty {
      return "if \(master) fails now, the VIPs are down until you run `baton handover \(group.name) --to \(next.node)`"
    }
    if next.providerFails == true {
      return "if \(master) fails now, \(next.node) takes over, but its provider fails, so the cloud may not follow"
    }
    if next.unrouted ?? 0 > 0 {
      return "if \(master) fails now, VIPs go down: \(next.node) has no BGP session for them"
    }
    let balancer: String = group.healthPort == nil ? "" : ", plus the load balancer's delay"
    return "if \(master) fails now, \(next.node) takes over"
      + (takeoverTime(of: group).map { " within \($0.readable)" } ?? "")
      + (group.usesBGP ? ", plus the routers' delay" : "")
      + (group.provider == nil ? "" : ", plus the cloud's delay")
      + balancer
      + (group.asksBeforePromotion ? ", plus the run time of its before-promote hook" : "")
      + (next.missingAddresses.map { ", but its configuration lacks \($0)" } ?? "")
  }

  /// The longest outage if the master died now; nil without a successor. Assumes that heartbeat paths are symmetric.
  package func takeoverTime(of group: GroupReport) -> Duration? {
    // A witness is sent fewer heartbeats, so what it sees says nothing about the others.
    guard !group.isOnlyVotedFor, let master = group.master, let next = group.standbys.first?.node else { return nil }
    guard group.standbys.first?.unrouted ?? 0 == 0 else { return nil }
    let other = nodes.first { $0.name == (master == node ? next : master) }
    // To the next 10 ms, so that it stays the same while the network is as it is.
    return other?.detectionMilliseconds.map { .milliseconds(Int64(($0 / 10).rounded(.up)) * 10) }
  }
}

extension GroupReport {
  fileprivate var asksBeforePromotion: Bool { hooks?.contains { $0.name == "before-promote" } ?? false }
}
