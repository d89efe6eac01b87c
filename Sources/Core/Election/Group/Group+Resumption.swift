// A master that has lost its lease still has the clients' connections. If it is heard again before anybody has taken
// the group, it goes first. Docs/Design/Election.md#the-last-master-resumes

import Base
import Settings

extension Group {
  /// Whether no other node is known to have been master since this one.
  var wasLastMaster: Bool { keeping.lastTerm > 0 && keeping.lastTerm == terms.current }

  /// Whether the group has moved from this node for good.
  func isSucceeded(_ context: Context) -> Bool {
    guard delivery.rideThrough.awaitsReturn else { return !wasLastMaster || !peers.servingMasters(context).isEmpty }
    // The move is also final if another master has come and gone while this node's agent was down.
    return resumption.isUninvited && !wasLastMaster && !peers.knowsOtherMaster(among: Array(peers.indices), context)
  }

  /// Records that this master is losing the group involuntarily, so that it may resume ahead of the other nodes.
  mutating func noteInterruption(_ pass: inout Pass) {
    resumption.isRelapse = resumption.resumedAt.map { pass.now - $0 < Resumption.probation } ?? false
    (resumption.isInterrupted, resumption.wasKeeping) = (true, state.mastership?.keptThough != nil)
    delivery.rideThrough.noteInterruption(settings, &pass)
  }

  mutating func reviewResumption(_ pass: inout Pass) {
    if isMaster, keeping.lastTerm != terms.current, case .native = election {
      keeping.lastTerm = terms.current
      pass.emit(.keepMasterTerm(group: id, terms.current))
    }
    if needsLease { resumption.isChosen = false }
    if resumption.isUninvited,
      needsLease
        || peers.masters(pass.context).contains(where: { delivery.rideThrough.isInvited(by: $0, peers, pass.context) })
    {
      resumption.isUninvited = false
    }
    if resumption.isInterrupted, isAcquiring { resumption.resumedAt = since }
    if resumption.isInterrupted, isHolding || !isMaster && isSucceeded(pass.context) {
      (resumption.isInterrupted, resumption.wasKeeping) = (false, false)
    }
    if exchange(&resumption.stored, with: incumbency) != incumbency {
      pass.emit(.keepIncumbency(group: id, incumbency))
    }
    let goesFirst: Bool = precedence(pass.context) != nil
    if exchange(&resumption.isTold, with: goesFirst) != goesFirst { pass.tellPeers() }
  }

  private var incumbency: Incumbency? {
    guard case .native = election else { return nil }
    if resumption.isInterrupted { return resumption.wasKeeping ? .keeping : .serving }
    return state.mastership.map { $0.keptThough == nil ? .serving : .keeping }
  }

  /// Returns the term in which this node was master, if it may resume ahead of all ranks now or shortly. Nil otherwise.
  func precedence(_ context: Context) -> UInt64? {
    guard resumption.isInterrupted || resumption.isChosen && wasLastMaster, !needsLease, case .native = election,
      !resumption.isRelapse || probes.fault != nil || context.isInMaintenance, peers.incumbent(context) == nil,
      peers.liveMembers(of: settings, context).allSatisfy({ context.peers[$0].knowsIncumbency })
    else { return nil }
    switch obstacleToResuming(context) {
    case nil, .holdDown?, .probePending?: return keeping.lastTerm
    default: return nil
    }
  }

  /// Whether this node takes the group back although it is unhealthy or in maintenance.
  func resumesIneligible(_ context: Context) -> Bool {
    resumption.isInterrupted && precedence(context) != nil && obstacleToResuming(context) == nil
  }

  /// Returns the ineligibility that keeps the last master from resuming. While no peer is eligible, only a cause that
  /// would have ended its mastership anyway counts.
  private func obstacleToResuming(_ context: Context) -> Ineligibility? {
    guard resumption.isInterrupted, wasLastMaster, !peers.hasEligibleNode(context) else {
      return ineligibility(context)
    }
    var plain: Context = context
    plain.isInMaintenance = false
    guard let fault = probes.fault, case .probeFailing = fault else { return ineligibility(plain) }
    return ineligibility(plain, ignoringProbes: mayStay(though: fault, context))
  }

  /// Returns how long to wait for a live former master that resumes ahead of this node, or nil if there is none. A
  /// provisional master resumes only after the master that it replaced, which has the older connections.
  func resumerEnds(_ context: Context) -> Instant? {
    let own: (Int, UInt64) = precedence(context).map { (delivery.rideThrough.awaitsReturn ? 1 : 0, $0) } ?? (0, 0)
    return peers.indices.compactMap { node -> Instant? in
      guard context.peers[node].isTwoWay, let record = peers[node].record, let term = record.resumes,
        (record.awaitsReturn ? 1 : 0, term) > own
      else { return nil }
      return peers[node].resumesSince.map { $0 + StandIn.grace(context) + settings.hookTimeout }
    }.max()
  }
}
