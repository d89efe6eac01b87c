// What a report amounts to for its reader: who would take a group over, and what is not as it should be. The command line and
// the page say it in the same words.

import Base

/// Whether an address is where the state of its group says.
package enum Presence {
  case expected, missing, stray
}

extension GroupReport {
  /// The nodes that would take the group over, best first.
  package var standbys: [GroupNodeReport] {
    nodes.filter { $0.node != master && $0.eligible == true && $0.state == .backup }
      .sorted { ($0.effectivePriority ?? 0) > ($1.effectivePriority ?? 0) }
  }

  /// Compares what the kernel of the reporting node has with what its state calls for.
  package func presence(of address: VirtualAddressReport) -> Presence {
    switch (state == .master, address.present) {
    case (true, true), (false, false): .expected
    case (true, false): .missing
    case (false, true): .stray
    }
  }

  /// That the service is sick wherever it runs, and what has become of the group; nil while a live node may hold it.
  package var sicknessNote: String? {
    let live = nodes.filter { $0.eligible != nil }
    guard !live.isEmpty, live.allSatisfy({ $0.eligible == false }) else { return nil }
    let holder = live.first { $0.state == .master }
    return "no live node may hold it" + (holder.map { ", so \($0.node) keeps it" } ?? "")
  }

  /// What status and log say of a master that is not heard and yet answers pings.
  package static func blockedHeartbeats(of node: String) -> String {
    "heartbeats from \(node) are blocked, but it still serves the VIP, so this node does not take over; "
      + "check the firewalls for the heartbeat port, and that key, cluster name and port are the same on all nodes"
  }

  /// What other nodes' configurations say otherwise of the group.
  package var disagreementNotes: [String] {
    nodes.compactMap { node in
      node.elsewhere.map { "\(node.node) has \($0) in a group of another name: make the configurations agree" }
    }
  }

  /// Which addresses are not where they should be, as the reporting node sees it.
  package func misplacements(on node: String) -> [String] {
    virtualAddresses.compactMap { address in
      let place = "\(address.address) on \(address.interface)"
      return switch presence(of: address) {
      case .expected: nil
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
    return "the configuration of \(different.joined(separator: ", ")) differs from the one here"
  }

  /// That the reporting node is in maintenance, and until when.
  package var maintenanceNote: String? {
    guard maintenance.on else { return nil }
    let end = maintenance.until.map { "until \($0), \(($0 - time).readable) from now" } ?? "until told otherwise"
    return "\(node) is in maintenance \(end)"
  }
}

extension StatusReport {
  /// What would happen to a group if the node that holds it died now.
  package func forecast(for group: GroupReport) -> String {
    if group.heartbeatsBlocked == true {
      return "heartbeats are blocked: a takeover waits until the VIP stops answering"
    }
    guard let master = group.master else { return "no node holds it" }
    guard let next = group.standbys.first else {
      return "if \(master) died now, nobody would answer: there is no standby"
    }
    guard group.votes?.hasMajority(without: master) ?? true else {
      return "if \(master) died now, nobody would answer: too few nodes would be left to vote"
    }
    return "if \(master) died now, \(next.node) would answer"
      + (takeoverTime(of: group).map { " within \($0.readable)" } ?? "")
      + (group.asksBeforePromotion ? " and the time of its hook before-promote" : "")
  }

  /// How long clients would have no answer if the node that holds a group died now, at most; nil when nobody would take it over.
  /// What the heartbeats from here to there are like, they are taken to be the other way.
  package func takeoverTime(of group: GroupReport) -> Duration? {
    guard let master = group.master, let next = group.standbys.first?.node else { return nil }
    let other = nodes.first { $0.name == (master == node ? next : master) }
    // To the next 10 ms, so that it stays the same while the network is as it is.
    return other?.detectionMilliseconds.map { .milliseconds(Int64(($0 / 10).rounded(.up)) * 10) }
  }
}

extension GroupReport {
  fileprivate var asksBeforePromotion: Bool { hooks?.contains { $0.name == "before-promote" } ?? false }
}
