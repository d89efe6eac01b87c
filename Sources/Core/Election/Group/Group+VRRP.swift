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
  mutating func hear(
    _ advertisement: Advertisement,
    from source: IPAddress,
    to own: IPAddress,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    let (priority, preempts) = (routerPriority(context), mayPreempt(context))
    let meaning: VirtualRouter.Meaning?? = election.updateVRRP {
      $0.router.hear(advertisement, from: source, to: own, priority: priority, preempts: preempts, at: context.now)
    }
    // Advertisements that a lower-priority master sent before it heard this one may still arrive.
    guard meaning == .rival, case .master(let mastership) = state, context.now - since >= Timing.echo else { return }
    // The neighbours have heard from it as well.
    announceAnew(context)
    // It has given way when it advertises no more.
    repeatMasterHook(from: context.now + advertisement.interval * 2)
    guard !mastership.hasRival else { return }
    state.updateMastership { $0.hasRival = true }
    outbox.journal(.rivalSeen(group: settings.name, node: context.members.name(ofRouter: source)))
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

  /// Takes over when no better router has advertised for long enough.
  mutating func concludeRouterBackup(_ context: Context, _ outbox: inout Outbox) -> Bool {
    let ineligibility = ineligibility(context)
    if let ineligibility, ineligibility.isFault {
      become(.fault(ineligibility), because: .ineligible(ineligibility), context, &outbox)
      return true
    }
    if reviewPromotionHook(context, &outbox) { return true }
    if let master = peers.incumbent(context) {
      addresses.missing = peers.missingAddresses(on: context.here, of: master, settings)
    }
    // Of a node that elects without VRRP.
    refuseOffers(context, &outbox)
    guard ineligibility == nil || ineligibility == .maintenance, case .vrrp(let vrrp) = election,
      let end = vrrp.router.masterDownAt(priority: routerPriority(context)),
      !alarms.wait(for: .masterDown, until: end, context),
      !(context.catchUpUntil.map { alarms.wait(for: .catchUp, until: $0, context) } ?? false),
      let cause = vrrp.router.cause(at: context.now)
    else {
      promotion.permits.drop(&outbox)
      return false
    }
    // A node that is master and does not advertise elects without VRRP: one of the two has another configuration.
    if case .silence = cause, peers.incumbent(context) != nil {
      election.listen(at: context.now)
      return true
    }
    guard promote(term: terms.next, because: Reason(cause, context.members), after: [.hook], context, &outbox) else {
      return false
    }
    election.updateVRRP { $0.router.becomeMaster(at: context.now) }
    let handicap: Ineligibility? = ineligibility ?? addresses.availability.reasons(settings).first
    state.updateMastership { $0.keptThough = handicap }
    return true
  }

  // MARK: Master

  /// Advertises, or lets go because a better router does. Whether it lets go.
  mutating func followRouter(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard case .vrrp(var vrrp) = election, needsLease else { return false }
    guard vrrp.isMaster else {
      let master: String = vrrp.router.master(at: context.now).map(context.members.name(ofRouter:)) ?? "another router"
      release(next: .backup(.yielded(node: master), hasYielded: true), &outbox)
      return true
    }
    vrrp.advertiseIfDue(routerPriority(context), settings, context, &alarms, &outbox)
    election = .vrrp(vrrp)
    return false
  }

  /// Lets go of the group when something forbids to hold it, or an operator asks. Whether it does.
  mutating func considerGivingUp(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard case .master(let mastership) = state, case .holding(let holding) = mastership.phase else { return false }
    if let rival = betterNode(context) {
      election.listen(at: context.now)
      release(next: .backup(.yielded(node: context.names[rival]), hasYielded: true), &outbox)
      return true
    }
    let gap: Ineligibility? = addresses.availability.reasons(settings).first
    switch ineligibility(context) {
    case .heldElsewhere(let node)?:
      release(next: .backup(.ineligible(.heldElsewhere(node: node)), hasYielded: true), &outbox)
      return true
    case let fault? where fault.isFault:
      guard fault.isImmediate || prepareRelease(because: .givenUp(fault.cause), context, &outbox) else { return false }
      if let successor = peers.bestSuccessor(context) { warnOfLoss(to: successor, context, &outbox) }
      release(next: .fault(fault), &outbox)
      return true
    // The group stays if no other router took it.
    case .maintenance? where mastership.keptThough != .maintenance && !wouldLoseAddresses(context):
      return giveUp(for: .maintenance, context, &outbox)
    case nil where mastership.keptThough != nil && mastership.keptThough != gap:
      state.updateMastership { $0.keptThough = gap }
    default: break
    }
    if holding.isReleaseRequested { return giveUp(for: .operator, context, &outbox) }
    if gap != nil, addresses.availability.gaps.isEmpty {
      // All VIPs are still served, so resigning is worth its outage only if a node without a fault is sure to win.
      if hasFaultlessSuccessor(context) { return giveUp(for: .coverage, context, &outbox) }
      state.updateMastership { $0.keptThough = $0.keptThough ?? gap }
    } else if gap != nil, mastership.keptThough == nil, !wouldLoseAddresses(context) {
      return giveUp(for: .coverage, context, &outbox)
    }
    if let successor = successorForStaleProbe(context), successor == peers.bestSuccessor(context) {
      return giveUp(for: .degraded, context, &outbox)
    }
    if holding.releaseHook != nil {
      repeatMasterHook()
      state.forgetPlannedRelease()
    }
    return false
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

  /// Lets go and becomes a backup once `before-release` has run. Whether it lets go now.
  private mutating func giveUp(for cause: HandoverCause, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard prepareRelease(because: .givenUp(cause), context, &outbox) else { return false }
    release(next: .backup(.givenUp(cause), hasYielded: false), &outbox)
    if cause == .operator { handovers.isPreemptionHeld = true }
    return true
  }

  /// A node that is master as well, and the better one. It may elect without VRRP.
  private func betterNode(_ context: Context) -> Int? {
    peers.indices.first { node in
      guard context.peers[node].isTwoWay, let record = peers[node].record, record.state == .master else { return false }
      return Rank(record, address: context.addresses[node]) > ownRank(context)
    }
  }
}
