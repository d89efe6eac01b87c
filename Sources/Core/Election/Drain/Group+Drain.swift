// The changes of state that a drain takes part in: it begins with a handover, and ends by itself or with a promotion.
// `Drain` and `Forwarder` have the data, and the rules that concern only them.

import Base
import Settings

extension Group {
  /// Whether this node has handed the group over, and still serves open connections.
  package var isDraining: Bool { drain?.stage == .running }

  /// The addresses that are here for a drain.
  package var drained: [VirtualAddress] {
    guard isDraining, let drain else { return [] }
    return drain.kept.filter { addresses.availability.gaps[$0] == nil }
  }

  /// What would forbid this node to hold the group if it were neither stopping, in maintenance nor waiting for the
  /// operator.
  func unfitness(_ context: Context) -> Ineligibility? {
    var plain: Context = context
    (plain.isLeaving, plain.isInMaintenance) = (false, false)
    return ineligibility(plain).flatMap { $0 == .awaitsOperator ? nil : $0 }
  }

  /// Whether two hosts may serve the group, each its own connections.
  private var allowsTwoHosts: Bool { settings.safety == .available && settings.vrrp == nil }

  /// Why this node cannot drain, or go on with that; nil when it can.
  private func obstacleToDrain(_ context: Context) -> String? {
    if settings.drain == nil || !allowsTwoHosts { return "the configuration has no drain for the group" }
    if primary.supersededBy != nil { return "its database is superseded" }
    if !context.isGated { return "this host has no gate" }
    if context.isHurried { return "the agent was asked to stop a second time" }
    if settings.isRouted, context.routedFamilies.isEmpty { return "this host has no BGP session" }
    guard let unfitness = unfitness(context) else { return nil }
    if case .heldElsewhere = unfitness { return unfitness.description }
    return unfitness.isFault ? unfitness.description : nil
  }

  // MARK: Beginning

  /// The drain that this master would begin now; nil if it would begin none.
  func plannedDrain(for cause: HandoverCause, _ context: Context) -> Drain? {
    guard let time = settings.drain, cause != .probe, obstacleToDrain(context) == nil,
      let links = links(context)
    else { return nil }
    let deadline: Instant = min(context.now + time, servesUntil ?? context.now + time)
    guard deadline > context.now else { return nil }
    return Drain(
      term: terms.current,
      cause: cause,
      settings,
      kept: servable,
      links: links,
      from: context.now,
      until: deadline
    )
  }

  /// Where the successor forwards frames to; nil if that cannot be said. Routers need no forwarding.
  private func links(_ context: Context) -> [DrainRecord.Link]? {
    settings.isRouted ? [] : DrainRecord.links(for: servable, context)
  }

  /// What the peers are told of a drain, or of the wish for one.
  func drainRecord(_ context: Context) -> DrainRecord? {
    if let drain { return drain.record(at: context.now) }
    guard let handover, handover.phase == .offer, isHolding else { return nil }
    return plannedDrain(for: handover.cause, context)?.record(at: context.now)
  }

  /// Lets go for a successor that is ready: by a drain if that is wanted and can be done, else by removing the
  /// addresses.
  mutating func release(to successor: Int, cause: HandoverCause, _ context: Context, _ outbox: inout Outbox) {
    let next: Mastership.AfterRelease = .handOver(to: successor, cause: cause)
    let planned: Drain? = plannedDrain(for: cause, context)
    drainLoss = nil
    guard let planned, settings.isRouted || peers[successor].record?.forwards == true else {
      if settings.drain != nil, cause != .probe, cause != .unrouted {
        let why: String = planned == nil ? whyNoDrainIsPlanned(context) : whyNothingIsForwarded(by: successor, context)
        outbox.journal(.drainSkipped(group: settings.name, cause: why))
        drainLoss = RecentDrainLoss(connections: nil, cause: why, after: cause, at: context.now)
      }
      return release(next: next, &outbox)
    }
    drain = planned
    reviewForwarding(context, &outbox)
    let operation: UInt64 = nextOperation()
    // Until the routers have followed, new clients still arrive here.
    if !settings.isRouted { outbox.effects.append(.drainGate(planned.addresses, until: context.leaseEnds)) }
    outbox.effects.append(.drainAddresses(group: id, operation: operation, planned.kept))
    state.enter(.releasing(operation: operation, next: next, retryAt: nil))
  }

  private func whyNoDrainIsPlanned(_ context: Context) -> String {
    if let obstacle = obstacleToDrain(context) { return obstacle }
    if links(context) != nil { return DrainEnd.deadline.description }
    return "the VIPs are on an interface without a MAC address, or on more than \(DrainRecord.mostLinks) interfaces"
  }

  private func whyNothingIsForwarded(by successor: Int, _ context: Context) -> String {
    let name: String = context.names[successor]
    guard context.peers[successor].knowsDrains else { return "\(name) runs a version that cannot forward; upgrade it" }
    let detail: String = peers[successor].record?.forwardingFault.map { ": \($0.text)" } ?? "; see the log on \(name)"
    return "\(name) cannot forward to \(context.names[context.here])\(detail)"
  }

  // MARK: Going on

  /// Follows the drain and the forwarding, and ends them when their time has come.
  mutating func reviewDrain(_ context: Context, _ outbox: inout Outbox) {
    if isDraining, let end = reasonToEndDrain(context) { endDrain(end, at: context.now, &outbox) }
    reviewForwarding(context, &outbox)
    guard var current = drain else { return }
    switch current.stage {
    case .running where current.isCountDue(context, &alarms):
      current.count(nextOperation(), of: id, at: context.now, &outbox)
      drain = current
    case .removing(_, let retryAt?) where !alarms.wait(for: .removalRetry, until: retryAt, context):
      removeDrained(&outbox)
    case .switching, .running, .removing: break
    }
  }

  private mutating func reasonToEndDrain(_ context: Context) -> DrainEnd? {
    if let obstacle = obstacleToDrain(context) { return .aborted(obstacle) }
    if let time = settings.drain { drain?.limit(to: time) }
    guard let current = drain else { return nil }
    guard alarms.wait(for: .drain, until: current.deadline, context) else { return .deadline }
    if handover?.phase == .release || peers.offerer(context) != nil { return nil }
    guard let master = peers.newest(of: peers.masters(context)) else {
      return peers.incumbent(context) == nil ? obstacleToTakingBack(context).map(DrainEnd.aborted) : nil
    }
    guard settings.isRouted || peers[master].record?.forwards == true else {
      return .aborted("\(context.names[master]) does not forward to this host any more")
    }
    // This node's routes stay until the master can announce its own.
    if peers[master].record?.unrouted == 0 { drain?.noteMaster(at: context.now) }
    // Having no connections does not show that the routers have converged.
    return !settings.isRouted && current.isEmpty && !forwardsForOlderDrain(context) ? .finished : nil
  }

  /// Ends a running drain, and resets its remaining connections.
  mutating func endDrain(
    _ end: DrainEnd,
    sparing staying: Set<VirtualAddress> = [],
    at now: Instant,
    _ outbox: inout Outbox
  ) {
    guard isDraining, let current = drain else { return }
    outbox.journal(current.event(of: end, in: settings.name, at: now))
    drainLoss = current.loss(by: end, at: now)
    drain?.addresses.removeAll(where: staying.contains)
    removeDrained(&outbox)
    outbox.isDirty = true
  }

  private mutating func removeDrained(_ outbox: inout Outbox) {
    guard let current = drain else { return }
    let operation: UInt64 = withdraw(current.addresses, &outbox)
    drain?.stage = .removing(operation: operation, retryAt: nil)
  }

  /// Takes the kernel's answer to an operation on addresses.
  mutating func drainedAddressesChanged(operation: UInt64, failure: String?, at now: Instant) {
    guard case .removing(operation, _)? = drain?.stage else { return }
    guard failure != nil else { return drain = nil }
    drain?.stage = .removing(operation: operation, retryAt: now + Self.removalRetry)
  }

  /// Ends the drain and the forwarding, since the group has other addresses or another name now, or is gone.
  mutating func abandonDrain(sparing staying: Set<VirtualAddress>, at now: Instant, _ outbox: inout Outbox) {
    forwarder.stop(id, &outbox)
    switch drain?.stage {
    case .running?: endDrain(.aborted("the group was changed by a reload"), sparing: staying, at: now, &outbox)
    case .removing?:
      // The answer may be on its way to the old name.
      drain?.addresses.removeAll(where: staying.contains)
      removeDrained(&outbox)
    case .switching?, nil: drain = nil
    }
  }

  // MARK: Taking back

  /// Whether this node would take the group now for the sake of its connections, even while stopping or in maintenance.
  func mayTakeBackDrained(_ context: Context) -> Bool { isDraining && unfitness(context) == nil }

  /// Why the other nodes must not wait for this one while there is no master; nil when they should.
  private func obstacleToTakingBack(_ context: Context) -> String? {
    if let unfitness = unfitness(context), unfitness != .holdDown { return unfitness.description }
    let unaware: Int? = peers.indices.first {
      peers.eligibleRank(of: $0, context) != nil && !context.peers[$0].knowsDrains
    }
    return unaware.map { "there is no master, and \(context.names[$0]) runs a version that does not wait for a drain" }
  }

  /// Ends the drain for a promotion. The addresses stay, and so do their connections.
  mutating func takeBackDrained(_ context: Context, _ outbox: inout Outbox) {
    guard let former = drain.take(), former.stage == .running else { return }
    outbox.journal(former.event(of: .takenBack, in: settings.name, at: context.now))
    if context.isLeaving { servesUntil = former.deadline }
  }

  /// Whether a stopping master without a successor goes on serving, since it has taken the group back during a drain.
  mutating func servesOutDrain(_ context: Context) -> Bool {
    guard let end = servesUntil, obstacleToDrain(context) == nil else { return false }
    return alarms.wait(for: .drain, until: end, context)
  }

  // MARK: Forwarding

  /// Whether the gate must be open while the VIPs are being added. A macvlan sends an MLD report for a new IPv6
  /// address, the switch follows it, and SYNs that the old master would have taken arrive here.
  var opensGateEarly: Bool {
    guard case .acquiring = phase else { return false }
    return settings.virtualMAC != nil && !forwarder.chain.isEmpty
  }

  /// Has the kernel forward to the nodes that drain or want to. Whether that is settled, for better or worse.
  mutating func prepareForwarding(for offerer: Int, _ context: Context, _ outbox: inout Outbox) -> Bool {
    let name: String = context.names[offerer]
    if !forwarder.hasBegun(for: name) {
      guard allowsTwoHosts, !settings.isRouted, peers[offerer].record?.handover == .offer else { return true }
      let chain: [Forwarding.Hop] = Forwarder.hops(to: servable, offerer: offerer, peers, context)
      guard !chain.isEmpty else { return true }
      let forwarding = Forwarding(addresses: servable, chain: chain, isFresh: true)
      forwarder.prepare(forwarding, for: name, nextOperation(), of: id, at: context.now, &outbox)
    }
    guard let end = forwarder.awaitedUntil else { return true }
    if alarms.wait(for: .forwarding, until: end, context) { return false }
    forwardingFailed("the kernel has not answered within \(Forwarder.timeout.readable)", context, &outbox)
    return true
  }

  mutating func forwardingChanged(operation: UInt64, failure: String?, _ context: Context, _ outbox: inout Outbox) {
    if forwarder.hear(operation: operation), let failure { forwardingFailed(failure, context, &outbox) }
  }

  mutating func forwardingFailed(_ cause: String, _ context: Context, _ outbox: inout Outbox) {
    guard !forwarder.chain.isEmpty else { return }
    outbox.journal(.forwardingFailed(group: settings.name, cause: cause))
    forwarder.noteFault(cause)
    // This host would reset the connections of older drains. Once it has left the chain, the master reaches those
    // itself.
    if forwardsForOlderDrain(context), peers.offerer(context) == nil {
      endDrain(.aborted("forwarding to an earlier master failed"), at: context.now, &outbox)
    }
    forwarder.stop(id, &outbox)
  }

  private func forwardsForOlderDrain(_ context: Context) -> Bool {
    drain.map { !forwarder.neededChain(before: $0.term, head: nil, peers, context).isEmpty } ?? false
  }

  private mutating func reviewForwarding(_ context: Context, _ outbox: inout Outbox) {
    guard !forwarder.isIdle else { return }
    // A draining node that refuses after it was ready is at the front of the master's chain, until that one takes the
    // group back.
    let isOffered: Bool =
      publicState == .backup && peers.offerer(context) != nil && (handover?.phase != .refuse || isDraining)
    if !isOffered { forwarder.endOffer() }
    // Also a master that is letting go: a node that drains would give up just before it can take the group back.
    guard allowsTwoHosts, isOffered || isMaster || isDraining else { return forwarder.stop(id, &outbox) }
    var (term, head): (UInt64?, Int?) = (nil, nil)
    if let drain, !isOffered {
      let isHandingOver: Bool = handover?.phase == .offer || handover?.phase == .release
      (term, head) = (drain.term, isHandingOver ? handover?.peer : peers.newest(of: peers.masters(context)))
    }
    let chain: [Forwarding.Hop] = forwarder.neededChain(before: term, head: head, peers, context)
    if chain != forwarder.chain { forwarder.change(to: chain, nextOperation(), of: id, &outbox) }
  }
}
