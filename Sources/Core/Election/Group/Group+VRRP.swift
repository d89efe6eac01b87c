// A group whose master VRRP elects, among this host and routers that may be no nodes of the cluster. What a group does
// with its addresses, probes and hooks is the same. Only the election differs: `VirtualRouter` says when a backup has
// waited for long enough, and who outranks a master.
//
// VRRP knows no handover and no answer. A master that gives up removes the addresses, says so, and another router takes
// them.

import Base
import Heartbeats
import Settings
import VRRP

extension Group {
  /// The advertised priority. In maintenance, or without some of the addresses, it serves only if no better router
  /// does. A master that is about to give up for that keeps its priority, so that no router takes the group while
  /// `before-release` runs.
  private func routerPriority(_ context: Context) -> Int {
    let priority: Int = max(effectivePriority(context), 1)
    if isHolding, case .master(let mastership) = state, mastership.keptThough == nil { return priority }
    if context.isInMaintenance { return 1 }
    return addresses.availability.lacking == 0 ? priority : min(priority, Self.lackingPriority)
  }

  /// The highest priority that a host advertises while it lacks addresses.
  private static let lackingPriority = 2

  /// Takes what another router advertises.
  mutating func hear(_ advertisement: Advertisement, from source: IPAddress, to own: IPAddress, _ pass: inout Pass) {
    let (priority, preempts) = (routerPriority(pass.context), mayPreempt(pass.context))
    let meaning: VirtualRouter.Meaning?? = election.updateVRRP {
      $0.router.hear(advertisement, from: source, to: own, priority: priority, preempts: preempts, at: pass.now)
    }
    // Advertisements that a lower-priority master sent before it heard this one may still arrive.
    guard meaning == .rival, case .master(let mastership) = state, pass.now - since >= Timing.echo else { return }
    // The neighbours have heard from it as well.
    announceAnew(pass.context)
    // It has given way when it advertises no more.
    repeatMasterHook(from: pass.now + advertisement.interval * 2)
    guard !mastership.hasRival else { return }
    state.updateMastership { $0.hasRival = true }
    pass.journal(.rivalSeen(group: settings.name, node: pass.context.members.name(ofRouter: source)))
  }

  /// Whether this host would take over from a lesser master.
  private func mayPreempt(_ context: Context) -> Bool {
    guard settings.preempt, !handovers.isPreemptionHeld, ineligibility(context) == nil else { return false }
    // Under VRRP, preemption is also how a master gives way whose probes have lowered its priority.
    if let node = peers.incumbent(context), !isFitToReplace(node, context), let master = peers[node].record,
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
    // An offer can only come from a node that elects without VRRP.
    refuseOffers(&pass)
    guard ineligibility == nil || ineligibility == .maintenance, case .vrrp(let vrrp) = election,
      let end = vrrp.router.masterDownAt(priority: routerPriority(pass.context)),
      pass.wait(for: .masterDown, until: end) == .over,
      pass.wait(for: .catchUp, until: pass.context.catchUpUntil) == .over, let cause = vrrp.router.cause(at: pass.now)
    else {
      promotion.permits.drop(&pass)
      return .settled
    }
    // A node that is master and does not advertise elects without VRRP: one of the two has another configuration.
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

  /// Advertises, or lets go because a better router does. Docs/Design/Election.md#vrrp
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

  /// Lets go of the group beside a better master, or when this node may not hold it. Docs/Design/Election.md#vrrp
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
    if ineligibility == .maintenance, mastership.keptThough != .maintenance, !wouldLoseAddresses(pass.context) {
      return resign(for: .maintenance, &pass)
    }
    let gap: Ineligibility? = addresses.availability.reasons(settings).first
    if ineligibility == nil, mastership.keptThough != nil { state.updateMastership { $0.keptThough = gap } }
    if holding.isReleaseRequested { return resign(for: .operator, &pass) }
    if gap != nil, addresses.availability.gaps.isEmpty {
      // All VIPs are still served, so resigning is worth its outage only if a node without a fault is sure to win.
      if hasFaultlessSuccessor(pass.context) { return resign(for: .coverage, &pass) }
      state.updateMastership { $0.keptThough = $0.keptThough ?? gap }
    } else if gap != nil, mastership.keptThough == nil, !wouldLoseAddresses(pass.context) {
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
    return rank.lacking == 0 && rank.priority > Self.lackingPriority && !wouldLoseAddresses(context)
  }

  /// Whether the node that VRRP would elect next lacks some of the VIPs, or has a handicap.
  private func wouldLoseAddresses(_ context: Context) -> Bool {
    peers.bestSuccessor(context).map { !isLossless($0, context) } ?? false
  }

  /// Lets go and becomes a backup once `before-release` has run.
  private mutating func resign(for cause: HandoverCause, _ pass: inout Pass) -> RuleResult {
    guard prepareRelease(because: .givenUp(cause), &pass) == .over else { return .settled }
    release(next: .backup(.givenUp(cause), hasYielded: false), &pass)
    if cause == .operator { handovers.isPreemptionHeld = true }
    return .changed
  }

  /// A node that is master as well, and the better one. It may elect without VRRP.
  private func betterNode(_ context: Context) -> Int? {
    peers.indices.first { node in
      guard context.peers[node].isTwoWay, let record = peers[node].record, record.state == .master else { return false }
      return Rank(record, address: context.addresses[node]) > ownRank(context)
    }
  }
}
