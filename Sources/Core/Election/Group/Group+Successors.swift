// Chooses the successor for a planned move, and determines what the move would lose.

import Base
import Heartbeats

extension Group {
  /// Returns the best successor for an optional move. It must be able to serve every VIP that this node serves.
  func equalSuccessor(_ context: Context) -> Int? {
    peers.bestSuccessor(context) { !isLessAble($0, context) && isLossless($0, context) && !peers.isRestarting($0) }
  }

  /// The best successor for a move that cannot wait.
  func urgentSuccessor(_ context: Context) -> Int? {
    let isFit = { (node: Int) -> Bool in handicap(of: node, beside: context.here, context) == nil }
    return equalSuccessor(context) ?? peers.bestSuccessor(context) { isFit($0) && !peers.isRestarting($0) }
      ?? peers.bestSuccessor(context, where: isFit) ?? peers.bestSuccessor(context)
  }

  /// Returns the best node that passes the probes which cannot be run on this host, and is no worse in any other
  /// respect.
  func successorForStaleProbe(_ context: Context) -> Int? {
    guard !probes.stale.isEmpty else { return nil }
    return peers.bestSuccessor(context) { node in
      guard let record = peers[node].record, probes.stale.pass(in: record, settings) else { return false }
      return record.failedHooks.programs != .cannotTakeOver && !record.isRestarting && record.dampedSeconds == 0
        && record.lostPoints <= lostPoints(context) && !isLessAble(node, context) && isLossless(node, context)
    }
  }

  /// Whether the node's configuration has all of this node's VIPs, and the node has no `Handicap` that this one lacks.
  func isLossless(_ node: Int, _ context: Context) -> Bool {
    missingAddresses(on: node, context) == nil && handicap(of: node, beside: context.here, context) == nil
  }

  /// Returns a refusal message if a planned move would lose VIPs or go to a node with a `Handicap`, and nil otherwise.
  ///
  /// - Parameter isForced: Whether a handicap is accepted.
  func loss(on node: Int, inPlaceOf master: Int, isForced: Bool, _ context: Context) -> String? {
    let handicap: Handicap? = isForced ? nil : handicap(of: node, beside: master, context)
    return peers.missingAddresses(on: node, of: master, settings)?.refusal(
      toMove: settings.name,
      to: context.names[node]
    )
      ?? handicap?.refusal(toMove: settings.name, to: context.names[node])
  }

  /// Returns the failure of a provider or a program that `node` has and `master` does not. Either may be this node.
  func handicap(of node: Int, beside master: Int, _ context: Context) -> Handicap? {
    let failures = { (node: Int) -> HookSet in
      (node == context.here ? context.host.failedHooks[id] : peers[node].record?.failedHooks) ?? HookSet()
    }
    return Handicap(failures(node), master: failures(master))
  }

  /// Whether a failback to this node is known to do no harm. A restarted agent does not know whether its provider and
  /// its links work, so the failback waits for their first check.
  func isFitToReplace(_ master: Int, _ context: Context) -> Bool {
    let unproven: Set<String> = context.unprovenLinks
    guard unproven.isEmpty || unproven.isDisjoint(with: settings.checkedAddresses.map(\.interface)) else {
      return false
    }
    return addresses.missing == nil && !probes.reprieves.isActive && context.host.providerStages[id] != .untried
      && handicap(of: context.here, beside: master, context) == nil && (probes.stale.isEmpty || !ranksLast(context))
  }

  /// Returns the VIPs of this node that the other node's configuration lacks, or nil if it lacks none.
  func missingAddresses(on node: Int, _ context: Context) -> MissingAddresses? {
    peers.missingAddresses(on: node, of: context.here, settings)
  }

  /// Warns if the group goes to a node that will not serve all of its VIPs.
  func warnOfLoss(to successor: Int, _ pass: inout Pass) {
    guard let missing = missingAddresses(on: successor, pass.context) else { return }
    pass.journal(.group(settings.name, .addressesDropped(missing, node: pass.context.names[successor])))
  }

  /// Whether a node can serve fewer of the addresses, or reaches fewer routers, than the one that holds the group.
  func isLessAble(_ node: Int, than master: Int? = nil, _ context: Context) -> Bool {
    let lacking = { (node: Int) in
      node == context.here ? self.lacking(context) : Int(peers[node].record?.lacking ?? 0)
    }
    let excess: Int = lacking(node) - lacking(master ?? context.here)
    // BGP sessions are ignored in a group that follows a primary: writes belong there even if some routers cannot reach
    // it.
    guard excess == 0, !settings.followsPrimary else { return excess > 0 }
    return reachability(of: node, context).bgpSessions?.isBehind(reachability(of: master, context).bgpSessions) == true
  }
}
