// One group of VIPs on one node: its state and its election.
//
// Inputs only change facts, such as the peers' reports, probe verdicts, link states and the results of effects.
// `evaluate` then applies the rules to all facts until nothing changes. So the order in which facts arrive does not
// matter, a timer that fires early or twice is harmless, and each rule is written in one place. Each part of the group
// owns its data and the rules that concern only that part. The files `Group+…` have the changes of state, which concern
// several parts.
// Docs/Design/Election.md describes the rules, and Pass.swift how their functions are named.

import Base
import Health
import Heartbeats
import Settings

/// The state machine of one group on one node.
package struct Group: Hashable, Codable, Sendable {
  package internal(set) var id: WireID
  package internal(set) var settings: GroupSettings
  /// The group's current state. `reason` and `since` say why and when it was entered.
  package internal(set) var state: State
  package internal(set) var reason: Reason = .started
  package internal(set) var since: Instant
  package internal(set) var terms: Terms
  package internal(set) var peers: PeerTable
  var probes: GroupProbes
  var primary: PrimaryWatch
  var addresses = AddressState()
  var election: ElectionProtocol
  var voting = Voting()
  var promotion = Promotion()
  var handovers = Handovers()
  var ownership = Ownership()
  /// Whether this node has been unhealthy together with a master that it heard, or has been that master.
  var isEntitledToKeep = false
  var damping = FailbackDamping()
  var hooks = HookLedger()
  var delivery = DeliveryState()
  /// The group's timers. `withPass` copies them and `operations` into a `Pass`, and stores them back afterwards.
  package private(set) var alarms = Alarms()
  private var operations = Operations()
  private var inPlace = InPlace()

  package init(settings: GroupSettings, nodes: Int, peers: [String], term: UInt64, at now: Instant) {
    id = WireID(name: settings.name)
    self.settings = settings
    terms = Terms(kept: term)
    probes = GroupProbes(settings, peers: peers)
    primary = PrimaryWatch(settings)
    self.peers = PeerTable(count: nodes)
    election = ElectionProtocol(settings)
    state = .initial(until: now, cleaning: 0)
    since = now
  }

  /// Restores what the previous agent has stored.
  mutating func remember(_ memory: GroupMemory) {
    ownership.remember(memory, term: terms.current, settings)
    probes.shared = SharedFailures(stored: memory.sharedFailures)
    if let role = memory.role { primary.remember(role) }
    if let handoverOnly = memory.handoverOnly { handovers.policy.remember(handoverOnly, terms) }
    if settings.runHooks == .whenFinal, ownership.isInterrupted, memory.owner.masterHook == HookLedger.digest(settings)
    {
      hooks.resume()
    }
  }

  /// Calls `body` with a `Pass` for this group, and appends the resulting effects to the outbox.
  mutating func withPass<Result>(
    _ context: Context,
    _ outbox: inout Outbox,
    _ body: (inout Group, inout Pass) -> Result
  ) -> Result {
    // The effects are moved rather than copied, since thousands of groups may append to them in one turn.
    var pass = Pass(context: context, outbox: exchange(&outbox, with: Outbox()), alarms: alarms, operations: operations)
    defer {
      outbox = pass.outbox
      alarms = pass.alarms
      operations = pass.operations
    }
    return body(&self, &pass)
  }

  // MARK: Questions

  /// Whether this node has the group by a manual handover.
  package var isChosen: Bool { ownership.record.handover != nil }

  /// Returns how long a failback is delayed. There are three causes: a failure has followed the VIP, the old master has
  /// crashed too often, or this node has recently lost the group.
  package func dampingTime(at now: Instant) -> Duration {
    if probes.following.isActive { return FollowingFailures.memory }
    return ownership.displaced?.isBarred == true ? CrashLimit.window : damping.time(at: now)
  }

  /// The node whose database was promoted after this node's.
  package var supersededBy: String? { primary.supersededBy }

  /// The handover that this node takes part in.
  package var handover: Handover? { handovers.current }

  /// The probes' verdicts.
  package var health: GroupHealth { probes.health }

  package var servable: [VirtualAddress] { addresses.availability.servable(settings) }

  /// The state without its associated data, as peers and operators see it.
  package var publicState: GroupState {
    switch state {
    case .initial: .initial
    case .backup: .backup
    case .master: .master
    case .fault: .fault
    }
  }

  /// Whether the master is adding, holding or removing the VIPs. Nil unless this node is master.
  package var phase: Mastership.Phase? {
    if case .master(let mastership) = state { mastership.phase } else { nil }
  }

  /// Whether VIPs that the previous agent left behind may still be on this host.
  var isCleaning: Bool {
    if case .initial(_, .some) = state { true } else { false }
  }

  /// Whether this node is master, which includes the time in which it adds or removes the VIPs.
  package var isMaster: Bool { publicState == .master }

  /// Whether this host serves the VIPs or is about to, and so needs a lease.
  package var needsLease: Bool {
    switch phase {
    case .acquiring, .holding, .releasing(_, next: .handOver, _): true
    case nil, .releasing: false
    }
  }

  package var isDraining: Bool { delivery.isDraining }

  /// The VIPs that this host keeps only so that their open connections can finish.
  package var drained: [VirtualAddress] {
    guard let drain = delivery.runningDrain, drain.isUnderLease else { return [] }
    return drain.kept.filter { addresses.availability.gaps[$0] == nil }
  }

  var opensGateEarly: Bool { isAcquiring && delivery.opensGateEarly(settings.delivery) || servesInPortions }

  /// The kernel's time to add VIPs grows with the square of their number, so no client waits for more than a portion.
  package static let portion: Int = 256

  /// Whether the VIPs that are being added are served and announced a portion at a time. A group with routes waits for
  /// all, since a route may need any of them.
  package var servesInPortions: Bool {
    isAcquiring && settings.virtualAddresses.count > Self.portion && settings.routes.isEmpty
      && settings.supports(.announce)
  }

  /// Whether this host serves or drains the group's VIPs, which must stop when the lease ends.
  var isUnderLease: Bool { needsLease || delivery.runningDrain?.isUnderLease == true }

  /// Whether the kernel is adding the addresses.
  var isAcquiring: Bool {
    if case .acquiring = phase { true } else { false }
  }

  /// Whether this node is master and has finished adding the VIPs.
  package var isHolding: Bool {
    if case .holding = phase { true } else { false }
  }

  /// The end of the backoff after a refusal by the kernel or by `before-promote`. Nil if neither has refused.
  package var sparedUntil: Instant? { [addresses.pause, promotion.permits.pause].compactMap(\.refusal?.until).max() }

  /// Returns the first cause that makes this node ineligible for the group, or nil if it is eligible.
  package func ineligibility(_ context: Context, ignoringMark: Bool = false, ignoringProbes: Bool = false)
    -> Ineligibility?
  {
    if context.isLeaving { return .leaving }
    if settings.priorities[context.here] == nil { return .notParticipating }
    if context.isCutOff, settings.priorities.count(where: { $0 != nil }) > 1 { return .ownAddressLost }
    if let shortage = addresses.availability.shortage(settings, context) { return shortage }
    if election.hasOneMaster, let lost = BGPSessionWatch.lostLink(settings, context) {
      return .unreachable(interface: lost)
    }
    if let fault = election.fault { return .vrrpUnavailable(fault) }
    if let refusal = addresses.pause.refusal { return .addressFailure(refusal.cause) }
    if !ignoringProbes, let fault = probes.fault { return fault }
    // A superseded master goes on serving: only `decideLaterPrimary` and a rival take the group from it.
    if !isMaster, !ignoringMark, let node = primary.supersededBy { return .superseded(by: node) }
    if let holder = addresses.holder { return .heldElsewhere(node: holder) }
    if !isMaster, let interface = addresses.availability.fadingLink(settings, context) {
      return .linkFading(interface: interface)
    }
    if context.isInMaintenance { return .maintenance }
    if context.isHeldDown { return .holdDown }
    if let refusal = promotion.permits.pause.refusal { return .promotionRefused(refusal.cause) }
    return awaitsOperator(context) ? .awaitsOperator : nil
  }

  /// Returns why this node is ineligible, disregarding a stop, maintenance and `handover-only`.
  func unfitness(_ context: Context) -> Ineligibility? {
    var plain: Context = context
    plain.isLeaving = false
    plain.isInMaintenance = false
    return ineligibility(plain).flatMap { $0 == .awaitsOperator ? nil : $0 }
  }

  /// Whether this draining node would take the group back to save its connections, even while stopping or in
  /// maintenance.
  func mayTakeBackDrained(_ context: Context) -> Bool { isDraining && unfitness(context) == nil }

  func drainRules(_ context: Context) -> DrainRules {
    DrainRules(
      id: id,
      settings: settings,
      state: publicState,
      handover: handover,
      peers: peers,
      servable: servable,
      context: context,
      mayResume: precedence(context) != nil,
      term: terms.current,
      isSuperseded: supersededBy != nil,
      unfitness: unfitness(context)
    )
  }

  /// Returns the `DrainRules` for this node's own move, or nil if a move with this cause never drains.
  func drainRules(after cause: HandoverCause, _ context: Context) -> DrainRules? {
    settings.delivery.mayDrain(after: cause) ? drainRules(context) : nil
  }

  /// How well routers can reach the group on a node, by default this one.
  func reachability(of node: Int? = nil, _ context: Context) -> Reachability {
    if let node, node != context.here { return peers[node].record?.reachability ?? Reachability() }
    guard settings.delivery.bgp != nil else { return Reachability() }
    let own: [VirtualAddress] = settings.priorities[context.here] == nil ? [] : servable
    return delivery.bgpSessions.reachability(of: own, isSuccessor: !isMaster && election.hasOneMaster, context)
  }

  /// Returns how many VIPs clients could not reach on this host, because they are unavailable or have no BGP route.
  func lacking(_ context: Context) -> Int { addresses.availability.lacking + reachability(context).unrouted }

  /// Returns the priority after the probes' weights. A backup whose programs cannot run gets priority 1, so that peers
  /// rank it last. If all nodes have that fault, the configured order stands.
  func effectivePriority(_ context: Context) -> Int {
    let priority: Int = probes.health.effectivePriority(base: settings.priorities[context.here] ?? 0)
    return ranksLast(context) ? 1 : priority
  }

  /// How much the weights of failing probes have taken from this node's priority.
  func lostPoints(_ context: Context) -> Int { (settings.priorities[context.here] ?? 0) - effectivePriority(context) }

  func ranksLast(_ context: Context) -> Bool {
    guard !isMaster else { return false }
    if lacksPrograms(context) { return peers.hasNodeWithPrograms(context) }
    return !probes.stale.isEmpty && peers.hasNodeWithPrograms(andProbes: true, context)
  }

  func lacksPrograms(_ context: Context) -> Bool { context.host.failedHooks[id]?.programs == .cannotTakeOver }

  package func ownRank(_ context: Context) -> Rank {
    Rank(
      lacking: lacking(context),
      missingBGPSessions: reachability(context).bgpSessions?.deficit ?? 0,
      priority: effectivePriority(context),
      address: context.addresses[context.here]
    )
  }

  /// Whether no other host holds the group or could take it, so that a backoff on this node means an outage.
  func isAlone(_ context: Context) -> Bool {
    election.router(at: context.now) == nil
      && peers.liveMembers(of: settings, context).allSatisfy { node in
        peers[node].record.map { !$0.isEligible && $0.state != .master } ?? false
      }
  }
}
