// A group whose master is elected by VRRP, among this host and routers that need not be nodes of the cluster. VIPs,
// probes and hooks work as in any group. Only the election differs: `VirtualRouter` says when a backup has waited for
// long enough, and who outranks a master.
//
// VRRP has no handover and no acknowledgement. A master that resigns removes the VIPs and advertises priority 0, and
// another router takes over.

import Base
import Heartbeats
import Settings
import VRRP

extension Group {
  /// Returns the VRRP priority to advertise. It is lowered in maintenance or while some VIPs are unavailable, so that
  /// this host serves only as a last resort. A master that is about to resign for such a cause keeps its priority, so
  /// that no router takes over while `before-release` runs.
  private func routerPriority(_ context: Context) -> Int {
    let priority: Int = max(effectivePriority(context), 1)
    if isHolding, case .master(let mastership) = state, mastership.keptThough == nil { return priority }
    if context.isInMaintenance { return 1 }
    return addresses.availability.lacking == 0 ? priority : min(priority, Self.lackingPriority)
  }

  /// The highest VRRP priority that a host advertises while it cannot serve all VIPs.
  private static let lackingPriority = 2

  /// Handles a VRRP advertisement from another router.
  mutating func hear(_ advertisement: Advertisement, from source: IPAddress, to own: IPAddress, _ pass: inout Pass) {
    let (priority, preempts) = (routerPriority(pass.context), mayPreempt(pass.context))
    let meaning: VirtualRouter.Meaning?? = election.updateVRRP {
      $0.router.hear(advertisement, from: source, to: own, priority: priority, preempts: preempts, at: pass.now)
    }
    // Advertisements that a lower-priority master sent before it heard this one may still arrive.
    guard meaning == .rival, isMaster, pass.now - since >= Timing.echo else { return }
    // The other master has announced the VIPs too, so the neighbours' caches must be corrected.
    announceAnew(pass.context)
    // The hook is rerun after two advertisement intervals, by when the other master should have yielded.
    repeatMasterHook(from: pass.now + advertisement.interval * 2)
    noteRival(pass.context.members.name(ofRouter: source), &pass)
  }

  /// Whether this host would preempt a VRRP master with a lower priority.
  private func mayPreempt(_ context: Context) -> Bool {
    guard settings.preempt, !handovers.isPreemptionHeld, ineligibility(context) == nil else { return false }
    // A node that is unfit for a failback still preempts a master whose probes have lowered its priority, since VRRP
    // has no other way to move the group.
    if let node = peers.incumbent(context), let master = peers[node].record,
      !isFitToReplace(node, context) || context.isOutdated(beside: node) && master.isEligible && master.lacking == 0,
      master.effectivePriority >= master.priority
    {
      return false
    }
    return provenAt(context).map { context.now >= $0 } ?? false
  }

  // MARK: Backup

  /// Takes over when no better router has advertised for long enough. Docs/Design/Election.md#vrrp
  mutating func decideRouterBackup(_ pass: inout Pass) -> RuleResult {
    let ineligibility: Ineligibility? = ineligibility(pass.context)
    if let ineligibility, ineligibility.isFault {
      become(faulty: ineligibility, &pass)
      return .changed
    }
    if decidePromotionHook(&pass) == .changed { return .changed }
    if let master = peers.incumbent(pass.context) {
      addresses.missing = peers.missingAddresses(on: pass.here, of: master, settings)
    }
    // A VRRP group has no handovers, so an offer can only come from a node that is configured for the native election.
    refuseOffers(&pass)
    guard ineligibility == nil || ineligibility == .maintenance, case .vrrp(let vrrp) = election,
      let end = vrrp.router.masterDownAt(priority: routerPriority(pass.context)),
      pass.wait(for: .masterDown, until: end) == .over,
      pass.wait(for: .catchUp, until: pass.context.catchUpUntil) == .over, let cause = vrrp.router.cause(at: pass.now)
    else {
      promotion.permits.drop(&pass)
      return .settled
    }
    // A peer that reports being master but sends no advertisements is configured without VRRP, and must not be
    // displaced.
    if case .silence = cause, peers.incumbent(pass.context) != nil {
      election.listen(at: pass.now)
      return .changed
    }
    guard promote(term: terms.next, because: Reason(cause, pass.context.members), &pass) == .changed else {
      return .settled
    }
    election.updateVRRP { $0.router.becomeMaster(at: pass.now) }
    let handicap: Ineligibility? = ineligibility ?? addresses.availability.reasons(settings).first
    state.updateMastership { $0.keptThough = handicap }
    return .changed
  }

  // MARK: Master

  /// Sends a VRRP advertisement when one is due, or releases the group if a better router is master.
  /// Docs/Design/Election.md#vrrp
  mutating func decideAdvertising(_ pass: inout Pass) -> RuleResult {
    guard case .vrrp(var vrrp) = election, needsLease else { return .settled }
    guard vrrp.isMaster else {
      let master: String =
        vrrp.router.master(at: pass.now).map(pass.context.members.name(ofRouter:)) ?? "another router"
      release(next: .backup(.yielded(node: master), hasYielded: true), &pass)
      return .changed
    }
    vrrp.advertiseIfDue(routerPriority(pass.context), settings, &pass)
    election = .vrrp(vrrp)
    return .settled
  }

  /// Releases a VRRP group if a higher-ranked node is master too, or if this node is ineligible.
  /// Docs/Design/Election.md#vrrp
  mutating func decideResigning(_ pass: inout Pass) -> RuleResult {
    if let rival = betterNode(pass.context) {
      election.listen(at: pass.now)
      release(next: .backup(.yielded(node: pass.context.names[rival]), hasYielded: true), &pass)
      return .changed
    }
    switch ineligibility(pass.context) {
    case .heldElsewhere(let node)?:
      release(next: .backup(.ineligible(.heldElsewhere(node: node)), hasYielded: true), &pass)
    case let fault? where fault.isFault:
      guard fault.isImmediate || prepareRelease(because: .givenUp(fault.cause), &pass) == .over else { return .settled }
      if let successor = peers.bestSuccessor(pass.context) { warnOfLoss(to: successor, &pass) }
      release(next: .fault(fault), &pass)
    case let ineligibility: return decidePlannedResigning(ineligibility, &pass)
    }
    return .changed
  }

  /// Resigns for maintenance, the operator, missing VIPs or a stale probe, so that VRRP elects another router. If none
  /// takes the group, it comes back, and `keptThough` prevents a second attempt. Docs/Design/Election.md#vrrp
  private mutating func decidePlannedResigning(_ ineligibility: Ineligibility?, _ pass: inout Pass) -> RuleResult {
    guard case .master(let mastership) = state, case .holding(let holding) = mastership.phase else { return .settled }
    if ineligibility == .maintenance, mastership.keptThough != .maintenance, !isNextRouterWorse(pass.context) {
      return resign(for: .maintenance, &pass)
    }
    let gap: Ineligibility? = addresses.availability.reasons(settings).first
    if ineligibility == nil, mastership.keptThough != nil { state.updateMastership { $0.keptThough = gap } }
    if holding.isReleaseRequested { return resign(for: .operator, &pass) }
    if gap != nil, addresses.availability.gaps.isEmpty {
      // All VIPs are still served, so resigning is worth its outage only if a node without a fault is sure to win.
      if hasFaultlessSuccessor(pass.context) { return resign(for: .coverage, &pass) }
      state.updateMastership { $0.keptThough = $0.keptThough ?? gap }
    } else if gap != nil, mastership.keptThough == nil, !isNextRouterWorse(pass.context) {
      return resign(for: .coverage, &pass)
    }
    let successor: Int? = successorForStaleProbe(pass.context)
    if probes.stale.review(hasSuccessor: successor != nil, masterSince: since, at: pass.now) == .over,
      successor == peers.bestSuccessor(pass.context)
    {
      return resign(for: .degraded, &pass)
    }
    if holding.releaseHook != nil {
      repeatMasterHook()
      state.forgetPlannedRelease()
    }
    return .settled
  }

  /// Whether another node can serve all VIPs, and advertises a higher priority than a host that cannot.
  private func hasFaultlessSuccessor(_ context: Context) -> Bool {
    guard let successor = peers.bestSuccessor(context), let rank = peers.eligibleRank(of: successor, context) else {
      return false
    }
    return rank.lacking == 0 && rank.priority > Self.lackingPriority && !isNextRouterWorse(context)
  }

  /// Whether the node that VRRP would elect next lacks some VIPs in its configuration, or has a `Handicap`.
  private func isNextRouterWorse(_ context: Context) -> Bool {
    peers.bestSuccessor(context).map { !isLossless($0, context) } ?? false
  }

  /// Releases the group and becomes a backup once `before-release` has run.
  private mutating func resign(for cause: HandoverCause, _ pass: inout Pass) -> RuleResult {
    guard prepareRelease(because: .givenUp(cause), &pass) == .over else { return .settled }
    release(next: .backup(.givenUp(cause), hasYielded: false), &pass)
    if cause == .operator { handovers.isPreemptionHeld = true }
    return .changed
  }

  /// Returns a higher-ranked peer that also reports being master. That peer may be configured without VRRP.
  private func betterNode(_ context: Context) -> Int? {
    peers.indices.first { node in
      guard context.peers[node].isTwoWay, let record = peers[node].record, record.state == .master else { return false }
      return Rank(record, address: context.addresses[node]) > ownRank(context)
    }
  }
}
