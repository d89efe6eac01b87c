// A manual handover suspends failback. The master that got the group carries and stores that, so nothing that happens
// to another node ends it. Docs/Design/Election.md, "A manual handover lasts".

import Base
import Settings

/// The manual handover by which this node has a group.
package struct LastingHandover: Hashable, Codable, Sendable {
  /// The term in which it got the group.
  package let term: UInt64
  /// A hash of the nodes' priorities at that time.
  package let priorities: UInt64

  package init(term: UInt64, priorities: UInt64) { (self.term, self.priorities) = (term, priorities) }
}

extension Group {
  /// Whether a manual handover keeps this node from asking for the group.
  func isFailbackHeld(_ context: Context) -> Bool {
    handovers.isPreemptionHeld || !isMaster && peers.hasChosenMaster(context)
  }

  mutating func setLasting(_ new: LastingHandover?, _ outbox: inout Outbox) {
    guard exchange(&handovers.lasting, with: new) != new else { return }
    outbox.effects.append(.keepHandover(group: id, new))
    outbox.isDirty = true
  }

  /// Takes note of a release that this node has just accepted. A master that had to go anyway gets its failback.
  mutating func noteHandover(by release: GroupRecord, _ context: Context, _ outbox: inout Outbox) {
    guard release.cause == .operator, release.state == .backup, release.reason != Reason.ineligible(.maintenance).code,
      needsLasting(context)
    else { return }
    setLasting(LastingHandover(term: terms.current, priorities: priorityDigest(context)), &outbox)
  }

  mutating func settleLasting(_ context: Context, _ outbox: inout Outbox) {
    guard let lasting = handovers.lasting else { return }
    // A release that nobody accepts is no move.
    let isUnaccepted: Bool = terms.current == terms.handedOver && peers.masters(context).isEmpty
    let hasMoved: Bool = !isMaster && isSucceeded(context) && !isUnaccepted
    if hasMoved || lasting.priorities != priorityDigest(context) || isMaster && !needsLasting(context) {
      setLasting(nil, &outbox)
    }
  }

  /// The node to which a handover would end the one by which a master has the group; nil if it has it otherwise.
  func endOfLasting(on master: Int, _ context: Context) -> Int? {
    guard master == context.here ? handovers.lasting != nil : peers[master].record?.lastingSince != nil else {
      return nil
    }
    return peers.indices.filter { $0 != master && settings.priorities[$0] != nil }
      .max { configuredRank(of: $0, context) < configuredRank(of: $1, context) }
  }

  /// Whether another node would ask for the group, now or once it is back and well.
  private func needsLasting(_ context: Context) -> Bool {
    guard case .native = election, settings.preempt, !settings.followsPrimary else { return false }
    return peers.members(of: settings, context).contains { node in
      configuredRank(of: node, context) > configuredRank(of: context.here, context)
        || peers.report(of: node, context).map { Rank($0, address: context.addresses[node]) > ownRank(context) } == true
    }
  }

  private func configuredRank(of node: Int, _ context: Context) -> Rank {
    Rank(priority: settings.priorities[node] ?? 0, address: context.addresses[node])
  }

  private func priorityDigest(_ context: Context) -> UInt64 {
    let entries: [String] = zip(context.names, settings.priorities).compactMap { name, priority in
      priority.map { "\(name) \($0)" }
    }
    return fnv1a(entries.sorted().joined(separator: ",").utf8)
  }
}
