// With `when-all-fail: keep`, a group outlives its master while all nodes are unhealthy: a VIP often serves more than
// what is probed. Docs/Design/Election.md#all-nodes-unhealthy

import Base
import Health
import Heartbeats
import Settings

extension Group {
  /// Whether a probe fails on this node, and it may hold the group all the same: all its failures are shared, or the
  /// group is its own.
  private func isUnhealthyMember(_ context: Context) -> Bool {
    guard case .probeFailing? = probes.fault, settings.movesWhileUnhealthy, terms.current > 0,
      probes.ownHealth.isEligible || isMaster || wasLastMaster || resumption.isInterrupted
    else { return false }
    // A failing `file` probe always forbids a takeover, because operators use it to take a node out of service.
    let isFenced: Bool = health.probes.contains { probe in
      guard case .watch(.file) = probe.specification.kind else { return false }
      return probe.state == .failing && probe.specification.consequence != .ignore
    }
    return !isFenced
      && peers.members(of: settings, context).allSatisfy {
        context.peers[$0].fingerprint == nil || context.peers[$0].knowsSharedFailures
      }
  }

  /// Whether only failing probes make this node ineligible, in a group that may move to an unhealthy node.
  func mayKeep(_ context: Context) -> Bool {
    isUnhealthyMember(context) && ineligibility(context, ignoringProbes: true) == nil
  }

  /// Returns the ineligibility that keeps this node from getting the group back after a hiccup, or nil if there is
  /// none.
  func obstacleToReturn(_ context: Context) -> Ineligibility? {
    ineligibility(context, ignoringProbes: isUnhealthyMember(context) && !peers.hasEligibleNode(context))
  }

  /// Updates whether this unhealthy node may take over. It may once it has seen a master keep the group while all nodes
  /// are unhealthy.
  mutating func reviewKeeping(_ pass: inout Pass) {
    guard isUnhealthyMember(pass.context), !peers.hasEligibleNode(pass.context) else {
      return keeping.isEntitled = false
    }
    let failing: UInt8? = probes.fault.map { Reason.ineligible($0).code }
    let isKept: Bool =
      state.mastership?.keptThough != nil
      || peers.masters(pass.context).contains { pass.context.peers[$0].isTwoWay && peers[$0].record?.reason == failing }
    if isKept, !keeping.isEntitled {
      keeping.isEntitled = true
      pass.tellPeers()
    }
  }

  // MARK: The master

  /// Returns the unhealthy node to which this unhealthy master hands over: the old master that is back from a hiccup,
  /// or else the highest-ranked node, if this agent is stopping or the probes that are not shared speak for that node.
  func unhealthySuccessor(for ineligibility: Ineligibility, _ context: Context) -> (Int, HandoverCause)? {
    guard probes.fault != nil, settings.movesWhileUnhealthy, !peers.hasEligibleNode(context) else { return nil }
    let keepers: [Int] = peers.indices.filter { peers.canKeep($0, context) }
    let returned: Int? = keepers.first { node in
      peers[node].record?.handover == .request
        && delivery.rideThrough.standsIn(for: context.ids[node])
    }
    if let returned { return (returned, .hiccup) }
    let ranked: [(node: Int, rank: Rank)] = keepers.compactMap { node in
      peers[node].record.map { (node, Rank($0, address: context.addresses[node])) }
    }
    guard ineligibility != .leaving else { return ranked.max { $0.rank < $1.rank }.map { ($0.node, .shutdown) } }
    // An old master that waits for the group may have failures of its own.
    let sound: [(node: Int, rank: Rank)] = ranked.filter {
      context.peers[$0.node].tellsSharedFailures && !delivery.rideThrough.standsIn(for: context.ids[$0.node])
    }
    guard case .probeFailing = ineligibility, let best = sound.max(by: { $0.rank < $1.rank }) else { return nil }
    guard probes.ownHealth.isEligible else { return (best.node, .probe) }
    return isHealthier(best.node, context) && best.rank > ownRank(context) ? (best.node, .degraded) : nil
  }

  // MARK: An unhealthy standby

  /// Whether this node answers the present offer, or accepts the release, although it is unhealthy.
  func acceptsUnhealthy(_ context: Context) -> Bool {
    guard let master = peers.offerer(context), peers[master].record?.cause.movesUnhealthyGroup == true else {
      return false
    }
    return mayKeep(context) && !peers.hasEligibleNode(context)
  }

  /// Takes the group although this node is unhealthy, by a handover or because it has no master.
  /// Docs/Design/Election.md#all-nodes-unhealthy
  mutating func decideKeeping(_ pass: inout Pass) -> RuleResult {
    if acceptsUnhealthy(pass.context) {
      keeping.isEntitled = true
      if decideAccepting(&pass) == .changed { return .changed }
      if !isClaiming { answerOffers(&pass) }
      return .settled
    }
    let mayKeep: Bool = mayKeep(pass.context)
    let master: Int? = peers.incumbent(pass.context)
    if mayKeep, let master { handovers.lastMaster = master }
    if let master, mayKeep, delivery.rideThrough.isInvited(by: master, peers, pass.context) {
      reviewPreemption(of: master, nil, &pass)
    } else if handover?.phase == .request {
      handovers.end(&pass)
    }
    guard master == nil, handover == nil, mayKeep && isNextToKeep(pass.context) || resumesIneligible(pass.context),
      pass.wait(for: .rankDelay, until: resumerEnds(pass.context)) == .over, election.ping?.holdsBack != true,
      pass.wait(for: .catchUp, until: pass.context.catchUpUntil) == .over
    else {
      promotion.permits.drop(&pass)
      return .settled
    }
    // Every live node must have answered the claim, since any of them may have recovered.
    let result: RuleResult = takeOver(asking: Set(peers.liveMembers(of: settings, pass.context)), &pass)
    if result == .changed { keeping.isEntitled = true }
    return result
  }

  /// Whether this node is the first of the unhealthy nodes to take over: the most recent master goes first, and then
  /// the highest rank. If this node has not seen an unhealthy master keep the group, as after a start of all nodes, it
  /// must be a former master, and all nodes must have reported that they are unhealthy.
  private func isNextToKeep(_ context: Context) -> Bool {
    guard keeping.isEntitled || keeping.lastTerm > 0 else { return false }
    return peers.members(of: settings, context).allSatisfy { node in
      guard let record = peers.report(of: node, context) else { return keeping.isEntitled }
      guard !record.isEligible, record.drain == nil, keeping.isEntitled || record.state == .fault else { return false }
      guard let other = record.keeping else { return !record.isClaiming }
      if other.isEntitled != keeping.isEntitled { return keeping.isEntitled }
      return (keeping.lastTerm, ownRank(context)) > (other.lastTerm, Rank(record, address: context.addresses[node]))
    }
  }
}

extension GroupSettings {
  /// Whether the group may move to an unhealthy node. A role, a provider or a hook might promote stale data there.
  var movesWhileUnhealthy: Bool {
    comparesVerdicts && delivery.provider == nil
      && hooks[.master] == nil && hooks[.beforePromote] == nil && !probes.contains(where: \.kind.asksRole)
  }
}
