// The node that would take a group over, by the ranks that the election publishes, and whether that would work.

import Base

extension GroupNodeReport {
  /// The election's `BGPSessionRecord.isBehind`.
  fileprivate func reachesFewerRouters(than other: GroupNodeReport?) -> Bool {
    guard let other, unreachable == other.unreachable, let missingSessions, let establishedSessions else {
      return false
    }
    return missingSessions > other.missingSessions ?? .max && establishedSessions < other.establishedSessions ?? 0
  }
}

extension GroupReport {
  /// The nodes that would take the group over, best first.
  package var standbys: [GroupNodeReport] { backups { $0.eligible == true && $0.lacksPrograms != true } }

  /// The nodes that take it only by `baton handover`, best first.
  package var manualStandbys: [GroupNodeReport] {
    backups { $0.awaitsHandover == true && $0.lacksPrograms != true }
  }

  /// The nodes that would take the group over once their database is promoted.
  package var replicas: [GroupNodeReport] { nodes.filter { $0.otherRole == .replica } }

  enum Takeover { case automatic, oncePromoted, byHandover }

  /// The node that is next in line, and the help that it needs to take the group over.
  var firstStandby: (member: GroupNodeReport, takeover: Takeover)? {
    standbys.first.map { ($0, .automatic) } ?? manualStandbys.first.map { ($0, .byHandover) }
      ?? replicas.min { $0.order < $1.order }.map { ($0, .oncePromoted) }
  }

  /// The standbys that a handover, maintenance or failback may go to.
  package var successors: [GroupNodeReport] {
    electedMaster.map { cover(for: $0) }?.filter { $0.missingAddresses == nil } ?? []
  }

  /// Why no planned move goes to a standby, where its state does not show that.
  package func obstacle(to standby: GroupNodeReport) -> String? {
    standby.missingAddresses.map { "the configuration of \(standby.node) lacks \($0)" }
      ?? master.flatMap { handicap(of: standby, beside: $0) }
  }

  /// The election's `Handicap`, or a lack of sessions, in words.
  private func handicap(of other: GroupNodeReport, beside node: String) -> String? {
    if other.lacksPrograms == true { return "a hook or the provider cannot run on \(other.node)" }
    if other.reachesFewerRouters(than: member(node)) {
      return "\(other.node) has fewer of its BGP sessions than \(node)"
    }
    return other.providerFails == true && member(node)?.providerFails != true
      ? "the provider fails on \(other.node)" : nil
  }

  /// The nodes that serve the group, and have a BGP session for every VIP that needs one.
  var reachableServers: [String] { nodes.filter { $0.state == .master && $0.unrouted ?? 0 == 0 }.map(\.node) }

  /// The nodes on which clients would reach as many VIPs as on this one.
  ///
  /// - Parameter candidates: The nodes to choose from, if not the healthy ones.
  func cover(for node: String, among candidates: [GroupNodeReport]? = nil) -> [GroupNodeReport] {
    let others: [GroupNodeReport] =
      candidates ?? (isAnycast ? nodes.filter { $0.state == .master && $0.eligible == true } : standbys)
    // A VRRP master cannot choose its successor.
    return others.prefix(safety == .vrrp ? 1 : .max).filter {
      $0.node != node && $0.unreachable <= member(node)?.unreachable ?? 0 && handicap(of: $0, beside: node) == nil
    }
  }

  /// VRRP backups are silent, so routers that are no nodes may stand by unseen.
  var hasUnknownStandbys: Bool { safety == .vrrp && nodes.count == 1 }

  /// The master after a failover. A draining node takes the group back even in maintenance, but only while the drain
  /// lasts, so it does not make up for a missing standby.
  fileprivate var nextMaster: GroupNodeReport? {
    standbys.isEmpty ? firstStandby?.member : backups { $0.eligible == true || $0.draining != nil }.first
  }

  /// Whether the master, or the successor of a master that stops, would have no majority without a node.
  ///
  /// - Parameter leaving: Other voters that may stop at any time. The node that would serve still counts its own vote.
  package func needsVote(of node: String, leaving: Set<String> = []) -> Bool {
    guard let master, let votes else { return false }
    let candidate: String? = master == node ? nextMaster?.node : master
    let absent: Set<String> = leaving.filter { $0 != candidate }
    return !votes.hasMajority(for: candidate, without: absent.union([node]))
  }

  /// The forecast, if the failure of one serving node would take VIPs down.
  var failoverProblem: String? {
    if isAnycast {
      guard reachableServers.count == 1 else { return nil }
      return "if \(reachableServers[0]) fails now, the VIPs go down: no other node serves"
    }
    guard let master else { return nil }
    let start = "if \(master) fails now,"
    if let tried = backups(where: { $0.eligible == true }).first ?? nextMaster, tried.lacksPrograms == true {
      return "\(start) \(tried.node) is tried, but cannot run a hook or provider that the takeover needs"
    }
    guard let next = nextMaster else {
      if !needsVote(of: master), nodes.contains(where: { $0.standsByUnhealthy == true }) {
        return "\(start) another node takes over, although a probe fails there"
      }
      return
        "\(start) the VIPs go down\(hasUnknownStandbys ? " unless another VRRP router takes over" : ": there is no standby")"
    }
    if needsVote(of: master) { return "\(start) the VIPs go down: quorum would be lost" }
    if next.unrouted ?? 0 > 0 { return "\(start) VIPs go down: \(next.node) has no BGP session for them" }
    if let vip = next.unforwardedVIP {
      return "\(start) \(next.node) takes over, but does not forward clients of \(vip)"
    }
    if let missing = next.missingAddresses {
      return "\(start) VIPs go down: the configuration of \(next.node) lacks \(missing)"
    }
    if let lacking = next.lacking, lacking > member(master)?.lacking ?? lacking {
      return "\(start) VIPs go down: \(next.node) cannot serve \(lacking) of them"
    }
    if next.reachesFewerRouters(than: member(master)) {
      return "\(start) some routers lose the route: \(next.node) has fewer of its BGP sessions"
    }
    guard next.providerFails == true, !standbys.isEmpty else { return nil }
    return "\(start) \(next.node) takes over, but its provider fails, so the cloud may not follow"
  }
}

extension StatusReport {
  /// What would happen to a group if a node that serves it died now.
  package func forecast(for group: GroupReport) -> String {
    if let problem = group.failoverProblem { return problem }
    if group.isAnycast {
      let count = group.reachableServers.count
      guard count > 0 else { return "no node serves and announces it, so the VIPs are down" }
      return "if one of \(count) nodes fails now, the others get its clients once the routers drop its route"
        + (group.usesBGP ? " (after a power failure, that takes the hold time)" : "")
    }
    if group.unknownHolder != nil { return "a takeover waits until the VIP stops answering" }
    if group.heartbeatsBlocked {
      return "heartbeats are blocked: a takeover waits until the VIP stops answering"
    }
    guard let master = group.master, let next = group.nextMaster else { return "no master, so the VIPs are down" }
    if next.otherRole != nil { return "if \(master) fails now, the VIPs follow as soon as a replica is promoted" }
    if group.standbys.isEmpty {
      return "if \(master) fails now, the VIPs are down until you run `baton handover \(group.name) --to \(next.node)`"
    }
    var text = "if \(master) fails now, \(next.node) takes over"
    if let time = takeoverTime(of: group) { text += " within \(time.readable)" }
    if group.usesBGP { text += ", plus the routers' delay" }
    if group.provider != nil { text += ", plus the cloud's delay" }
    if group.healthPort != nil { text += ", plus the load balancer's delay" }
    if group.hooks?.contains(where: { $0.kind == .beforePromote }) == true {
      text += ", plus the run time of its before-promote hook"
    }
    if let probe = group.serviceFailure(on: next) { text += ", but probe \(probe.name) fails there" }
    return text
  }

  /// The longest outage if the master died now; nil without a successor. Assumes that heartbeat paths are symmetric.
  package func takeoverTime(of group: GroupReport) -> Duration? {
    // A VRRP backup waits for missed advertisements, whatever the heartbeats say.
    guard group.safety != .vrrp else { return nil }
    // A witness is sent fewer heartbeats, so what it sees says nothing about the others.
    guard !group.isOnlyVotedFor, let master = group.master, let next = group.standbys.first?.node else { return nil }
    guard group.standbys.first?.unrouted ?? 0 == 0 else { return nil }
    let other = nodes.first { $0.name == (master == node ? next : master) }
    guard var detection: Double = other?.detectionMilliseconds else { return nil }
    // The standby waits for this master's timeout, not for its own.
    if master == node, let theirs = other?.timeoutMilliseconds {
      detection += Double(timeout.milliseconds) - Double(theirs)
    }
    // Rounding up to 10 ms keeps the figure stable while the network is unchanged.
    return .milliseconds(Int64((detection / 10).rounded(.up)) * 10)
  }
}
