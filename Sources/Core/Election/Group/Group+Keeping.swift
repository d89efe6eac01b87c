// With `when-all-fail: keep`, a group outlives its master while all nodes are unhealthy: a VIP often serves more than
// what is probed. Docs/Design/Election.md#all-nodes-unhealthy

import Base
import Health
import Heartbeats
import Settings

extension Group {
  /// The probes that fail on all nodes together, or only for a trouble of this host.
  package var excusedProbes: [String] { probes.excused }

  /// Whether only its host's troubles bar this node, so that it serves if no other can.
  /// Docs/Design/Election.md#all-nodes-unhealthy
  func isLastResort(_ context: Context) -> Bool {
    guard probes.hasOnlyTroubles else { return false }
    let network: [String] = settings.probes.filter(\.checksNetwork).map(\.name).filter(probes.troubles.names.contains)
    guard settings.mayPromote, !isMaster, !health.leavingOut(network).isEligible else { return true }
    // A replica with a full disk may be stale. After a start, only the others can tell that none has been master since.
    return wasLastMaster
      && peers.members(of: settings, context).allSatisfy { peers[$0].record != nil || context.peers[$0].death != nil }
  }

  /// Whether this unhealthy node takes over when there is no master, and no node is eligible.
  func isEntitled(_ context: Context) -> Bool { isEntitledToKeep || isLastResort(context) }

  /// Whether this node may hold the group although a probe fails: it is a last resort, all nodes share its failures, or
  /// it is the current or the last master.
  private func isUnhealthyMember(_ context: Context) -> Bool {
    if isLastResort(context) { return true }
    guard case .probeFailing? = probes.fault, settings.movesWhileUnhealthy, terms.current > 0,
      probes.ownHealth.isEligible || isMaster || wasLastMaster || ownership.isInterrupted
    else { return false }
    // A failing `file` probe always forbids a takeover, because operators use it to take a node out of service.
    return !health.probes.contains { probe in
      guard case .watch(.file) = probe.specification.kind else { return false }
      return probe.state == .failing && probe.specification.consequence != .ignore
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
    // A last resort earns nothing that lasts: it must let go as a healthy node would, if it turns out to be cut off.
    guard isUnhealthyMember(pass.context), !probes.hasOnlyTroubles, !peers.hasEligibleNode(pass.context) else {
      return isEntitledToKeep = false
    }
    let failing: UInt8? = probes.fault.map { Reason.ineligible($0).code }
    let isKept: Bool =
      state.mastership?.keepsUnhealthy == true
      || peers.masters(pass.context).contains { pass.context.peers[$0].isTwoWay && peers[$0].record?.reason == failing }
    if isKept, !isEntitledToKeep {
      isEntitledToKeep = true
      pass.tellPeers()
    }
  }

  // MARK: The master

  /// Returns the unhealthy node to which this unhealthy master hands over. An old master that is back from a hiccup
  /// comes first. Any other move needs a reason: a stop, the operator, or a failure that the nodes do not share.
  func unhealthySuccessor(for ineligibility: Ineligibility, _ context: Context) -> (Int, HandoverCause)? {
    guard settings.comparesVerdicts, !peers.hasEligibleNode(context) else { return nil }
    let returned: Int? = bestKeeper(context) {
      peers[$0].record?.handover == .request && ownership.standsIn(for: context.ids[$0])
    }?.node
    if let returned, probes.fault != nil { return (returned, .hiccup) }
    guard ineligibility != .leaving else {
      return bestKeeper(context) { probes.fault != nil || isLastResort($0, context) }.map { ($0.node, .shutdown) }
    }
    guard case .probeFailing = ineligibility, let best = bestKeeper(context, where: { sharesAllFailures($0, context) })
    else { return nil }
    if let chosen = bestKeeper(context, where: { isEqualKeeper($0, context) && isDemanded($0, context) }) {
      return (chosen.node, .operator)
    }
    guard probes.ownHealth.isEligible else {
      return passesMore(best.node, than: context.here, context) ? (best.node, .probe) : nil
    }
    if context.isInMaintenance, let equal = equalKeeper(context) { return (equal, .maintenance) }
    return isHealthier(best.node, context) && best.rank > ownRank(context) ? (best.node, .degraded) : nil
  }

  /// Whether no node is healthy, and the given one, which may be this one, has no failure that is not excused.
  func sharesAllFailures(_ node: Int, _ context: Context) -> Bool {
    guard !peers.hasEligibleNode(context), !isMaster || probes.fault != nil else { return false }
    guard node != context.here else { return isEntitled(context) && probes.ownHealth.isEligible && mayKeep(context) }
    // An old master that waits for the group offers to keep it whatever its failures.
    return peers[node].record?.keeping?.isEntitled == true && !ownership.standsIn(for: context.ids[node])
  }

  /// The best unhealthy successor for an optional move.
  func equalKeeper(_ context: Context) -> Int? { bestKeeper(context) { isEqualKeeper($0, context) }?.node }

  private func isEqualKeeper(_ node: Int, _ context: Context) -> Bool {
    sharesAllFailures(node, context) && !isLessAble(node, context) && isLossless(node, context)
  }

  private func isLastResort(_ node: Int, _ context: Context) -> Bool {
    node == context.here ? isLastResort(context) : peers[node].record?.keeping?.isLastResort == true
  }

  /// Whether a node does better than another in a probe: it passes, answers where the other refuses, or only lacks space.
  private func passesMore(_ node: Int, than other: Int, _ context: Context) -> Bool {
    let table = VerdictTable(health, settings, peers, context)
    return settings.probes.indices.contains { (index: Int) -> Bool in
      guard table.state(of: index, on: context.ids[other]) == .failing else { return false }
      let verdict: ProbeVerdict = table.verdict(of: index, on: context.ids[node])
      return verdict == .passed || verdict.isAnswer && table.verdict(of: index, on: context.ids[other]) == .refused
        || settings.probes[index].checksDisk && isLastResort(node, context) && !isLastResort(other, context)
    }
  }

  private func isDemanded(_ node: Int, _ context: Context) -> Bool {
    peers.indices.compactMap { peers.report(of: $0, context) }.contains {
      $0.handover == .demand && $0.handoverPeer == context.ids[node] && $0.term >= terms.current
    }
  }

  private func bestKeeper(_ context: Context, where isFit: (Int) -> Bool) -> (node: Int, rank: Rank)? {
    let ranked: [(node: Int, rank: Rank)] = peers.indices.filter { peers.canKeep($0, context) && isFit($0) }
      .compactMap { node in peers[node].record.map { (node, Rank($0, address: context.addresses[node])) } }
    return ranked.max { $0.rank < $1.rank }
  }

  // MARK: An unhealthy standby

  /// Whether this node answers the present offer, or accepts the release, although it is unhealthy.
  func acceptsUnhealthy(_ context: Context) -> Bool {
    guard let master = peers.offerer(context), let cause = peers[master].record?.cause, cause.movesUnhealthyGroup,
      !peers.hasEligibleNode(context)
    else { return false }
    switch cause {
    case .shutdown, .hiccup: return mayKeep(context)
    // The master may have made its offer before it heard that this node fails too.
    case .probe: return sharesAllFailures(context.here, context) && passesMore(context.here, than: master, context)
    default: return sharesAllFailures(context.here, context)
    }
  }

  /// Takes the group although this node is unhealthy, by a handover or because it has no master.
  /// Docs/Design/Election.md#all-nodes-unhealthy
  mutating func decideKeeping(_ pass: inout Pass) -> RuleResult {
    if acceptsUnhealthy(pass.context) {
      isEntitledToKeep = true
      if decideAccepting(&pass) == .changed { return .changed }
      if !asksVotersForRelease(pass.context) { answerOffers(&pass) }
      return .settled
    }
    let mayKeep: Bool = mayKeep(pass.context)
    // With anycast, a master that is worse off than this node does not make it needless.
    let master: Int? = mayKeep && isNeededInAnycast(pass.context) ? nil : peers.incumbent(pass.context)
    if mayKeep, let master { handovers.lastMaster = master }
    if let master, mayKeep, ownership.isInvited(by: master, peers, pass.context) {
      reviewPreemption(of: master, nil, &pass)
    } else if handover?.phase == .request {
      handovers.end(&pass)
    }
    guard master == nil, handover == nil || handover?.phase == .demand,
      mayKeep && isNextToKeep(pass.context) || resumesIneligible(pass.context),
      pass.wait(for: .rankDelay, until: resumerEnds(pass.context)) == .over, election.ping?.holdsBack != true,
      pass.wait(for: .catchUp, until: pass.context.catchUpUntil) == .over
    else {
      promotion.permits.drop(&pass)
      return .settled
    }
    // Every live node must have answered the claim, since any of them may have recovered.
    let result: RuleResult = takeOver(asking: Set(peers.liveMembers(of: settings, pass.context)), &pass)
    if result == .changed { isEntitledToKeep = true }
    return result
  }

  private func isNeededInAnycast(_ context: Context) -> Bool {
    !election.hasOneMaster
      && peers.masters(context).allSatisfy { AnycastElection.isKeeping(peers[$0].record) && !isLastResort($0, context) }
  }

  /// Whether this node is the first of the unhealthy nodes to take over: the most recent master goes first, and then
  /// the highest rank. If this node has not seen an unhealthy master keep the group, as after a start of all nodes, it
  /// must be a former master, and all nodes must have reported that they are unhealthy.
  private func isNextToKeep(_ context: Context) -> Bool {
    let isEntitled: Bool = isEntitled(context)
    guard isEntitled || ownership.record.masterTerm > 0 else { return false }
    return peers.members(of: settings, context).allSatisfy { node in
      guard let record = peers.report(of: node, context) else { return isEntitled }
      guard !record.isEligible, record.drain == nil, isEntitled || record.state == .fault else { return false }
      guard let other = record.keeping else { return !record.isClaiming }
      if other.isEntitled != isEntitled { return isEntitled }
      return (ownership.record.masterTerm, ownRank(context)) > (
        other.lastTerm, Rank(record, address: context.addresses[node])
      )
    }
  }
}

extension GroupSettings {
  /// Whether the group may move to an unhealthy node. A role, a provider or a hook might promote stale data there.
  var movesWhileUnhealthy: Bool { comparesVerdicts && !mayPromote && !probes.contains(where: \.kind.asksRole) }
}
