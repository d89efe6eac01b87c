// The part of a group that brings clients to this node and carries their connections across a move: announcements,
// routes, drains and held resets. The election decides where the group goes, and only this part depends on the group's
// `Delivery` settings.

import Base
import Heartbeats
import Settings

struct DeliveryState: Hashable, Codable, Sendable {
  var hold = ResetHold()
  var bgpSessions = BGPSessionWatch()
  private var announcer = Announcer()
  private var drain: Drain?
  private var drainLoss: RecentDrainLoss?
  private var forwarder = Forwarder()
  /// The deadline of the drain during which this stopping node took the group back. The stop is not delayed beyond it.
  private var servesUntil: Instant?

  /// Whether this node has handed the group over, and still serves open connections.
  var isDraining: Bool { drain?.stage == .running }
  /// Whether VIPs may be on this host for a drain that begins, runs or ends.
  var keepsAddresses: Bool { drain != nil }
  /// Whether `review` has nothing to do. Most groups are idle, and need not gather `DrainRules`.
  var isIdle: Bool { drain == nil && forwarder.isIdle }
  var runningDrain: Drain? { isDraining ? drain : nil }
  var drainStatus: DrainStatus? { drain?.stage == .switching ? nil : drain?.status }
  var forwardsTo: [String] { forwarder.chain.map(\.node) }
  var announced: [VirtualAddress] { announcer.addresses }
  var awaitsPrepending: Bool { announcer.awaitsPrepending }

  /// Fills in the drain and forwarding fields of the group's record in a heartbeat.
  ///
  /// - Parameter offer: Set while this master offers the group, so that the successor learns of the planned drain.
  func report(in record: inout GroupRecord, to node: String?, offer: DrainRules?, at now: Instant) {
    record.drain = (drain ?? offer?.plan(for: record.cause, notAfter: servesUntil))?.record(at: now)
    if record.state != .master { record.drainLoss = drainLoss?.report(toPeer: node != nil, at: now) }
    if let node {
      (record.forwards, record.forwardingFault) = (forwarder.forwards(to: node), forwarder.fault(for: node))
    }
  }

  // MARK: Routes

  /// The VIPs that a master serves, and those of them that it is restoring after they were deleted.
  typealias Served = (addresses: [VirtualAddress], repairing: Set<VirtualAddress>)

  /// Announces BGP routes for the VIPs that answer on this host. Existing routes stay while a master restores a VIP,
  /// takes its group back or begins to overlap with its successor.
  mutating func reviewRoutes(
    to served: Served?,
    of id: WireID,
    term: UInt64,
    _ election: ElectionProtocol,
    _ settings: GroupSettings,
    _ pass: inout Pass
  ) {
    guard settings.delivery.bgp != nil else { return announcer = Announcer() }
    if election.isWithdrawing {
      announcer.withdraw(announced, settings, &pass)
    } else if let (addresses, repairing) = served {
      let new: Set<VirtualAddress> = repairing.subtracting(announced)
      let wanted: [VirtualAddress] = new.isEmpty ? addresses : addresses.filter { !new.contains($0) }
      announcer.announce(wanted, term: election.hasOneMaster ? term : nil, of: id, settings, &pass)
    } else if !announced.isEmpty, let end = runningDrain?.routesEnd {
      if pass.wait(for: .routes, until: end) == .pending {
        announcer.yieldToSuccessor(in: id, &pass)
      } else {
        announcer.withdraw(announced, settings, &pass)
      }
    }
  }

  /// Causes the BGP routes to be announced again even if unchanged, since the speaker's copy may differ.
  mutating func outdateRoutes() { announcer.outdate() }

  mutating func withdraw(_ some: [VirtualAddress], _ settings: GroupSettings, _ pass: inout Pass) {
    announcer.withdraw(some, settings, &pass)
  }

  // MARK: The old master

  /// Begins a drain, in which the kernel keeps the VIPs for their open connections. Returns the number of that
  /// operation, or nil if there is no drain and the VIPs must be removed.
  mutating func beginDrain(to successor: Int, cause: HandoverCause, _ rules: DrainRules?, _ pass: inout Pass) -> UInt64?
  {
    drainLoss = nil
    guard let rules else { return nil }
    let planned: Drain? = rules.plan(for: cause, notAfter: servesUntil)
    guard let planned, rules.isReached(beside: successor) else {
      if cause != .probe, cause != .unrouted {
        let why: String = planned == nil ? rules.whyNoneIsPlanned : rules.whyNothingIsForwarded(by: successor)
        pass.journal(.group(rules.settings.name, .drainSkipped(cause: why, isDefault: rules.isDefault)))
        if !rules.isDefault { drainLoss = RecentDrainLoss(connections: nil, cause: why, after: cause, at: pass.now) }
      }
      return nil
    }
    drain = planned
    forwarder.review(beside: drain, rules, &pass)
    let operation: UInt64 = pass.nextOperation()
    // Until the routers have followed, new clients still arrive here.
    if !rules.isOverlap { pass.emit(.drainGate(planned.addresses, until: pass.context.leaseEnds)) }
    pass.emit(.drainAddresses(group: rules.id, operation: operation, planned.kept))
    return operation
  }

  /// Forgets a drain that has not begun to run: the master removes the VIPs after all, or goes on serving them.
  mutating func cancelDrain() { drain = nil }

  /// Completes this master's side of a handover once the kernel has confirmed: starts the drain, or else closes the
  /// gate.
  mutating func handedOver(to successor: String, _ settings: GroupSettings, _ pass: inout Pass) {
    drain?.stage = .running
    guard let drain else { return pass.emit(.closeGate(settings.virtualAddresses)) }
    let limit: Duration = drain.deadline - drain.status.since
    pass.journal(.group(settings.name, .drainBegan(to: successor, limit: limit, isDefault: drain.isDefault)))
  }

  /// Advances the drain and the forwarding to draining nodes, and ends them when they are finished or time out.
  mutating func review(_ rules: DrainRules, _ pass: inout Pass) {
    if isDraining, let end = reviewDrain(rules, &pass) {
      endDrain(end, of: rules.id, rules.settings, &pass)
    }
    forwarder.reviewAbsences(rules, &pass)
    forwarder.review(beside: drain, rules, &pass)
    guard let current = drain else { return }
    switch current.stage {
    case .running where current.lapse == .suspended: resumeDrain(rules, &pass)
    case .running
    where current.countDueAt != nil && pass.wait(for: .connectionCount, until: current.countDueAt) == .over:
      drain?.count(pass.nextOperation(), of: rules.id, &pass)
    case .removing(_, let retryAt?) where pass.wait(for: .removalRetry, until: retryAt) == .over:
      removeDrained(of: rules.id, rules.settings, &pass)
    case .switching, .running, .removing: break
    }
  }

  /// Checks a running drain, and returns why it has to end; nil while it goes on.
  private mutating func reviewDrain(_ rules: DrainRules, _ pass: inout Pass) -> DrainEnd? {
    let peers: PeerTable = rules.peers
    if let obstacle = rules.obstacle { return .aborted(obstacle) }
    if let time = rules.time { drain?.limit(to: time) }
    guard let current = drain else { return nil }
    guard pass.wait(for: .drain, until: current.deadline) == .pending else { return .deadline }
    if rules.handover?.phase == .release || peers.offerer(pass.context) != nil { return nil }
    guard let master = peers.newest(of: peers.masters(pass.context)) else {
      return peers.incumbent(pass.context) == nil ? rules.obstacleToTakingBack.map(DrainEnd.aborted) : nil
    }
    guard rules.isReached(beside: master) else {
      return .aborted("\(pass.context.names[master]) does not forward to this host any more")
    }
    // This node's routes stay until the master can announce its own.
    if peers[master].record?.unrouted == 0 { drain?.noteMaster(at: pass.now) }
    // With BGP, a drain does not end at zero connections, since the routers may still send new ones to this host.
    return !rules.isOverlap && current.isEmpty && !forwardsForOlderDrain(rules) ? .finished : nil
  }

  /// Whether a running drain can survive an expired lease, which needs the master to keep forwarding for the
  /// `ride-through` time.
  func canSuspendDrain(_ settings: GroupSettings) -> Bool {
    isDraining && settings.rideThrough > .zero && !settings.delivery.isRouted
  }

  /// Closes the gate after the lease has expired during a drain, but keeps the connections' sockets.
  mutating func suspendDrain(_ pass: inout Pass) {
    guard let current = runningDrain else { return }
    drain?.lapse = .suspended
    pass.emit(.closeGate(current.addresses))
  }

  /// Resumes a suspended drain if the master still forwards to this node. It waits for the end of the hold-down, by
  /// which the heartbeats that queued up during the stall have been read.
  private mutating func resumeDrain(_ rules: DrainRules, _ pass: inout Pass) {
    guard !pass.context.isHeldDown, let kept = drain?.kept.filter(rules.servable.contains),
      rules.peers.masters(pass.context).contains(where: rules.isReached)
    else { return }
    let operation: UInt64 = pass.nextOperation()
    drain?.lapse = .resuming(operation: operation)
    // The guardian may have removed the VIPs during the stall.
    pass.emit(.refreshAddresses(kept))
    pass.emit(.drainAddresses(group: rules.id, operation: operation, kept))
  }

  /// Ends a running drain, and resets its remaining connections.
  mutating func endDrain(_ end: DrainEnd, of id: WireID, _ settings: GroupSettings, _ pass: inout Pass) {
    guard let current = runningDrain else { return }
    pass.journal(current.event(of: end, in: settings.name, at: pass.now))
    drainLoss = current.loss(by: end, at: pass.now)
    removeDrained(of: id, settings, &pass)
    pass.tellPeers()
  }

  private mutating func removeDrained(of id: WireID, _ settings: GroupSettings, _ pass: inout Pass) {
    guard let addresses = drain?.addresses else { return }
    let operation: UInt64 = pass.nextOperation()
    withdraw(addresses, settings, &pass)
    pass.emit(.closeGate(addresses))
    pass.emit(.removeAddresses(group: id, operation: operation, addresses))
    drain?.stage = .removing(operation: operation, retryAt: nil)
  }

  mutating func addressesChanged(operation: UInt64, failure: String?, _ pass: inout Pass) {
    if let current = runningDrain, current.lapse == .resuming(operation: operation) {
      drain?.lapse = nil
      if failure == nil { pass.emit(.drainGate(current.addresses, until: pass.context.leaseEnds)) }
    }
    guard case .removing(operation, _)? = drain?.stage else { return }
    guard failure != nil else { return drain = nil }
    drain?.stage = .removing(operation: operation, retryAt: pass.now + Timing.removalRetry)
  }

  mutating func counted(_ connections: Int?, operation: UInt64, at now: Instant) {
    drain?.counted(connections, operation: operation, at: now)
  }

  /// Ends the drain because this node becomes master again. The VIPs stay, and so do their connections.
  mutating func takeBack(_ group: String, _ pass: inout Pass) {
    guard let former = drain.take(), former.stage == .running else { return }
    pass.journal(former.event(of: .takenBack, in: group, at: pass.now))
    if pass.context.isLeaving { servesUntil = former.deadline }
  }

  /// Until when a stopping master without a successor goes on serving, if it has taken the group back during a drain.
  func endOfDrainTakenBack(_ rules: DrainRules?) -> Instant? {
    guard let servesUntil, let rules, rules.obstacle == nil else { return nil }
    return servesUntil
  }

  // MARK: The successor

  /// Returns the extra time that a handover offer allows for the successor to set up forwarding for a drain.
  static func preparationTime(_ delivery: Delivery, after cause: HandoverCause) -> Duration {
    delivery.mayDrain(after: cause) ? Forwarder.timeout : .zero
  }

  /// Whether the gate must be open while the VIPs are being added. A macvlan sends an MLD report for a new IPv6
  /// address, the switch learns the virtual MAC from it, and SYNs that the old master would have taken arrive at this
  /// host.
  func opensGateEarly(_ delivery: Delivery) -> Bool { !forwarder.chain.isEmpty && delivery.virtualMAC != nil }

  /// Asks the kernel to forward packets to the nodes that drain or are about to. Returns `.over` once that has
  /// succeeded or failed.
  mutating func prepare(for offerer: Int, _ rules: DrainRules, _ pass: inout Pass) -> Wait {
    guard let end = forwarder.prepare(for: offerer, rules, &pass) else { return .over }
    if pass.wait(for: .forwarding, until: end) == .pending { return .pending }
    let failure = "the kernel has not answered within \(Forwarder.timeout.readable)"
    forwardingChanged(operation: nil, failure: failure, rules, &pass)
    return .over
  }

  /// - Parameter operation: The operation that the kernel has answered; nil for a failure of the present chain.
  mutating func forwardingChanged(operation: UInt64?, failure: String?, _ rules: DrainRules, _ pass: inout Pass) {
    if let operation, !forwarder.hear(operation: operation) { return }
    guard let failure, !forwarder.chain.isEmpty else { return }
    pass.journal(.group(rules.settings.name, .forwardingFailed(cause: failure, isDefault: forwarder.isDefault)))
    forwarder.noteFault(failure)
    // Without forwarding, this host would reset the connections of nodes that began to drain earlier. So it ends its
    // own drain, and the master then forwards to those nodes directly.
    if forwardsForOlderDrain(rules), rules.peers.offerer(pass.context) == nil {
      let end: DrainEnd = .aborted("forwarding to an earlier master failed")
      endDrain(end, of: rules.id, rules.settings, &pass)
    }
    forwarder.stop(rules.id, &pass)
  }

  private func forwardsForOlderDrain(_ rules: DrainRules) -> Bool {
    drain.map { !forwarder.neededChain(before: $0.term, head: nil, rules.peers, rules.context).isEmpty } ?? false
  }

  // MARK: Reloads

  private static let reloaded: DrainEnd = .aborted("the group was changed by a reload")

  mutating func reconfigure(_ id: WireID, from old: GroupSettings, to new: GroupSettings, _ pass: inout Pass) {
    if old.delivery.isRouted != new.delivery.isRouted || old.delivery.drainsByDefault != new.delivery.drainsByDefault {
      endDrain(Self.reloaded, of: id, new, &pass)
    }
    if old != new { announcer.outdate() }
  }

  /// Whether the neighbours need a new burst of announcements after a reload.
  static func needsAnnouncing(from old: Delivery, to new: Delivery) -> Bool {
    old.isRouted != new.isRouted || old.announcement != new.announcement
  }

  /// - Parameter isCopy: Whether the group also continues under its old name, which keeps the open connections.
  mutating func rename(from id: WireID, isCopy: Bool, _ pass: inout Pass) {
    guard isCopy else { return forwarder.stop(id, &pass) }
    (drain, forwarder, hold) = (nil, Forwarder(), ResetHold())
  }

  /// Ends the drain and the forwarding, because a reload has changed the group's VIPs or name, or removed the group.
  mutating func abandonDrain(
    of id: WireID,
    _ settings: GroupSettings,
    sparing staying: Set<VirtualAddress>,
    _ pass: inout Pass
  ) {
    forwarder.stop(id, &pass)
    drain?.addresses.removeAll(where: staying.contains)
    switch drain?.stage {
    case .running?: endDrain(Self.reloaded, of: id, settings, &pass)
    // The removal is repeated, since the kernel's answer to the first one may be addressed to the group's old name.
    case .removing?: removeDrained(of: id, settings, &pass)
    case .switching?, nil: drain = nil
    }
  }
}
