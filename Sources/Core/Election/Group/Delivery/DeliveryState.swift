// The part of a group that brings clients to this node and carries their connections across a move: announcements, routes, drains and
// ride-through. The election says what happens to the group, and only this part asks which `Delivery` it has.

import Base
import Heartbeats
import Settings

struct DeliveryState: Hashable, Codable, Sendable {
  var rideThrough = RideThrough()
  var bgpSessions = BGPSessionWatch()
  private var announcer = Announcer()
  private var drain: Drain?
  private var drainLoss: RecentDrainLoss?
  private var forwarder = Forwarder()
  /// The deadline of the drain in which this node took the group back while stopping: the stop takes no longer for that.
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

  /// Adds this part to a heartbeat's record.
  ///
  /// - Parameter offer: The rules of a master that offers the group, which tells the successor of the drain that it plans.
  func report(in record: inout GroupRecord, to node: String?, offer: DrainRules?, at now: Instant) {
    record.drain = (drain ?? offer?.plan(for: record.cause, notAfter: servesUntil))?.record(at: now)
    record.awaitsReturn = rideThrough.awaitsReturn
    if record.state == .master {
      record.displaced = rideThrough.displaced
    } else {
      record.drainLoss = drainLoss?.report(toPeer: node != nil, at: now)
    }
    if let node {
      (record.forwards, record.forwardingFault) = (forwarder.forwards(to: node), forwarder.fault(for: node))
    }
  }

  // MARK: Routes

  /// The VIPs that a holding master serves, and those of them that it is adding again.
  typealias Served = (addresses: [VirtualAddress], repairing: Set<VirtualAddress>)

  /// Announces the VIPs that answer here. A master that repairs one, takes its group back or begins an overlap keeps its routes meanwhile.
  mutating func reviewRoutes(
    to served: Served?,
    of id: WireID,
    term: UInt64,
    _ election: ElectionProtocol,
    _ settings: GroupSettings,
    _ context: Context,
    _ alarms: inout Alarms,
    _ outbox: inout Outbox
  ) {
    guard settings.delivery.bgp != nil else { return announcer = Announcer() }
    if election.isWithdrawing {
      announcer.withdraw(announced, settings, &outbox)
    } else if let (addresses, repairing) = served {
      let new: Set<VirtualAddress> = repairing.subtracting(announced)
      let wanted: [VirtualAddress] = new.isEmpty ? addresses : addresses.filter { !new.contains($0) }
      announcer.announce(wanted, term: election.hasOneMaster ? term : nil, of: id, settings, context, &alarms, &outbox)
    } else if !announced.isEmpty, let end = runningDrain?.routesEnd {
      if alarms.wait(for: .routes, until: end, context) {
        announcer.yieldToSuccessor(in: id, &outbox)
      } else {
        announcer.withdraw(announced, settings, &outbox)
      }
    }
  }

  /// Has the routes announced once more, since the speaker may have others.
  mutating func outdateRoutes() { announcer.outdate() }

  mutating func withdraw(_ some: [VirtualAddress], _ settings: GroupSettings, _ outbox: inout Outbox) {
    announcer.withdraw(some, settings, &outbox)
  }

  // MARK: The old master

  /// Has the kernel keep the VIPs for their open connections. The number of that operation; nil if they are to be removed.
  mutating func beginDrain(
    to successor: Int,
    cause: HandoverCause,
    _ rules: DrainRules?,
    _ operations: inout Operations,
    _ outbox: inout Outbox
  ) -> UInt64? {
    drainLoss = nil
    guard let rules else { return nil }
    let planned: Drain? = rules.plan(for: cause, notAfter: servesUntil)
    guard let planned, rules.isReached(beside: successor) else {
      if cause != .probe, cause != .unrouted {
        let why: String = planned == nil ? rules.whyNoneIsPlanned : rules.whyNothingIsForwarded(by: successor)
        outbox.journal(.drainSkipped(group: rules.settings.name, cause: why))
        drainLoss = RecentDrainLoss(connections: nil, cause: why, after: cause, at: rules.context.now)
      }
      return nil
    }
    drain = planned
    forwarder.review(beside: drain, rules, &operations, &outbox)
    let operation: UInt64 = operations.next()
    // Until the routers have followed, new clients still arrive here.
    if !rules.isOverlap { outbox.effects.append(.drainGate(planned.addresses, until: rules.context.leaseEnds)) }
    outbox.effects.append(.drainAddresses(group: rules.id, operation: operation, planned.kept))
    return operation
  }

  /// Forgets a drain that has not begun to run: the master removes the VIPs after all, or goes on serving them.
  mutating func cancelDrain() { drain = nil }

  /// The kernel has let go for a handover: the drain runs, or the gate closes.
  mutating func handedOver(to successor: String, _ settings: GroupSettings, _ outbox: inout Outbox) {
    drain?.stage = .running
    guard let status = drain?.status else { return outbox.effects.append(.closeGate(settings.virtualAddresses)) }
    outbox.journal(.drainBegan(group: settings.name, to: successor, limit: status.deadline - status.since))
  }

  /// Follows the drain and the forwarding, and ends them when their time has come.
  mutating func review(
    _ rules: DrainRules,
    _ alarms: inout Alarms,
    _ operations: inout Operations,
    _ outbox: inout Outbox
  ) {
    let context: Context = rules.context
    if isDraining, let end = reasonToEndDrain(rules, &alarms) {
      endDrain(end, of: rules.id, rules.settings, at: context.now, &operations, &outbox)
    }
    forwarder.reviewAbsences(rules, &alarms)
    forwarder.review(beside: drain, rules, &operations, &outbox)
    guard let current = drain else { return }
    switch current.stage {
    case .running where current.lapse == .suspended: resumeDrain(rules, &operations, &outbox)
    case .running where current.isCountDue(context, &alarms):
      drain?.count(operations.next(), of: rules.id, at: context.now, &outbox)
    case .removing(_, let retryAt?) where !alarms.wait(for: .removalRetry, until: retryAt, context):
      removeDrained(of: rules.id, rules.settings, &operations, &outbox)
    case .switching, .running, .removing: break
    }
  }

  private mutating func reasonToEndDrain(_ rules: DrainRules, _ alarms: inout Alarms) -> DrainEnd? {
    let (peers, context) = (rules.peers, rules.context)
    if let obstacle = rules.obstacle { return .aborted(obstacle) }
    if let time = rules.time { drain?.limit(to: time) }
    guard let current = drain else { return nil }
    guard alarms.wait(for: .drain, until: current.deadline, context) else { return .deadline }
    if rules.handover?.phase == .release || peers.offerer(context) != nil { return nil }
    guard let master = peers.newest(of: peers.masters(context)) else {
      return peers.incumbent(context) == nil ? rules.obstacleToTakingBack.map(DrainEnd.aborted) : nil
    }
    guard rules.isReached(beside: master) else {
      return .aborted("\(context.names[master]) does not forward to this host any more")
    }
    // This node's routes stay until the master can announce its own.
    if peers[master].record?.unrouted == 0 { drain?.noteMaster(at: context.now) }
    // That no connection is open does not show that the routers have followed.
    return !rules.isOverlap && current.isEmpty && !forwardsForOlderDrain(rules) ? .finished : nil
  }

  /// Closes the gate after a lapse, and keeps the connections: the master goes on forwarding for a ride-through's time.
  /// Whether there is such a drain.
  mutating func suspendDrain(_ settings: GroupSettings, _ outbox: inout Outbox) -> Bool {
    guard let current = runningDrain, settings.rideThrough > .zero, !settings.delivery.isRouted else { return false }
    drain?.lapse = .suspended
    outbox.effects.append(.closeGate(current.addresses))
    return true
  }

  /// By the end of the hold-down, what the master has said meanwhile has been read.
  private mutating func resumeDrain(_ rules: DrainRules, _ operations: inout Operations, _ outbox: inout Outbox) {
    guard !rules.context.isHeldDown, let kept = drain?.kept.filter(rules.servable.contains),
      rules.peers.masters(rules.context).contains(where: rules.isReached)
    else { return }
    let operation: UInt64 = operations.next()
    drain?.lapse = .resuming(operation: operation)
    // The guardian may have removed them.
    outbox.effects += [.refreshAddresses(kept), .drainAddresses(group: rules.id, operation: operation, kept)]
  }

  /// Ends a running drain, and resets its remaining connections.
  mutating func endDrain(
    _ end: DrainEnd,
    of id: WireID,
    _ settings: GroupSettings,
    at now: Instant,
    _ operations: inout Operations,
    _ outbox: inout Outbox
  ) {
    guard let current = runningDrain else { return }
    outbox.journal(current.event(of: end, in: settings.name, at: now))
    drainLoss = current.loss(by: end, at: now)
    removeDrained(of: id, settings, &operations, &outbox)
    outbox.isDirty = true
  }

  private mutating func removeDrained(
    of id: WireID,
    _ settings: GroupSettings,
    _ operations: inout Operations,
    _ outbox: inout Outbox
  ) {
    guard let addresses = drain?.addresses else { return }
    let operation: UInt64 = operations.next()
    withdraw(addresses, settings, &outbox)
    outbox.effects += [.closeGate(addresses), .removeAddresses(group: id, operation: operation, addresses)]
    drain?.stage = .removing(operation: operation, retryAt: nil)
  }

  mutating func addressesChanged(operation: UInt64, failure: String?, _ context: Context, _ outbox: inout Outbox) {
    if let current = runningDrain, current.lapse == .resuming(operation: operation) {
      drain?.lapse = nil
      if failure == nil { outbox.effects.append(.drainGate(current.addresses, until: context.leaseEnds)) }
    }
    guard case .removing(operation, _)? = drain?.stage else { return }
    guard failure != nil else { return drain = nil }
    drain?.stage = .removing(operation: operation, retryAt: context.now + Timing.removalRetry)
  }

  mutating func counted(_ connections: Int?, operation: UInt64, at now: Instant) {
    drain?.counted(connections, operation: operation, at: now)
  }

  /// Ends the drain for a promotion. The addresses stay, and so do their connections.
  mutating func takeBack(_ group: String, _ context: Context, _ outbox: inout Outbox) {
    guard let former = drain.take(), former.stage == .running else { return }
    outbox.journal(former.event(of: .takenBack, in: group, at: context.now))
    if context.isLeaving { servesUntil = former.deadline }
  }

  /// Whether a stopping master without a successor goes on serving, since it has taken the group back during a drain.
  func servesOutDrain(_ rules: DrainRules?, _ alarms: inout Alarms) -> Bool {
    guard let end = servesUntil, let rules, rules.obstacle == nil else { return false }
    return alarms.wait(for: .drain, until: end, rules.context)
  }

  // MARK: The successor

  /// How much longer an offer may take because the successor prepares its forwarding.
  static func preparationTime(_ delivery: Delivery) -> Duration {
    delivery.drainOrOverlap == nil ? .zero : Forwarder.timeout
  }

  /// Whether the gate must be open while the VIPs are being added. A macvlan sends an MLD report for a new IPv6 address, the switch
  /// follows it, and SYNs that the old master would have taken arrive here.
  func opensGateEarly(_ delivery: Delivery) -> Bool { !forwarder.chain.isEmpty && delivery.virtualMAC != nil }

  /// Has the kernel forward to the nodes that drain or want to. Whether that has succeeded or failed by now.
  mutating func prepare(
    for offerer: Int,
    _ rules: DrainRules,
    _ alarms: inout Alarms,
    _ operations: inout Operations,
    _ outbox: inout Outbox
  ) -> Bool {
    guard let end = forwarder.prepare(for: offerer, rules, &operations, &outbox) else { return true }
    if alarms.wait(for: .forwarding, until: end, rules.context) { return false }
    let failure = "the kernel has not answered within \(Forwarder.timeout.readable)"
    forwardingChanged(operation: nil, failure: failure, rules, &operations, &outbox)
    return true
  }

  /// - Parameter operation: The operation that the kernel has answered; nil for a failure of the present chain.
  mutating func forwardingChanged(
    operation: UInt64?,
    failure: String?,
    _ rules: DrainRules,
    _ operations: inout Operations,
    _ outbox: inout Outbox
  ) {
    if let operation, !forwarder.hear(operation: operation) { return }
    guard let failure, !forwarder.chain.isEmpty else { return }
    outbox.journal(.forwardingFailed(group: rules.settings.name, cause: failure))
    forwarder.noteFault(failure)
    // This host would reset the connections of older drains. Once it has left the chain, the master reaches those itself.
    if forwardsForOlderDrain(rules), rules.peers.offerer(rules.context) == nil {
      let end: DrainEnd = .aborted("forwarding to an earlier master failed")
      endDrain(end, of: rules.id, rules.settings, at: rules.context.now, &operations, &outbox)
    }
    forwarder.stop(rules.id, &outbox)
  }

  private func forwardsForOlderDrain(_ rules: DrainRules) -> Bool {
    drain.map { !forwarder.neededChain(before: $0.term, head: nil, rules.peers, rules.context).isEmpty } ?? false
  }

  // MARK: Reloads

  private static let reloaded: DrainEnd = .aborted("the group was changed by a reload")

  /// Follows new settings. Whether the neighbours need a new burst of announcements.
  mutating func reconfigure(
    _ id: WireID,
    from old: GroupSettings,
    to new: GroupSettings,
    at now: Instant,
    _ operations: inout Operations,
    _ outbox: inout Outbox
  ) -> Bool {
    let changesKind: Bool = old.delivery.isRouted != new.delivery.isRouted
    if changesKind { endDrain(Self.reloaded, of: id, new, at: now, &operations, &outbox) }
    if old != new { announcer.outdate() }
    return changesKind || old.delivery.announcement != new.delivery.announcement
  }

  /// - Parameter isCopy: Whether the group also goes on under its old name, and keeps its connections there.
  mutating func rename(from id: WireID, isCopy: Bool, _ outbox: inout Outbox) {
    guard isCopy else { return forwarder.stop(id, &outbox) }
    (drain, forwarder, rideThrough) = (nil, Forwarder(), RideThrough())
  }

  /// Ends the drain and the forwarding, since the group has other addresses or another name now, or is gone.
  mutating func abandonDrain(
    of id: WireID,
    _ settings: GroupSettings,
    sparing staying: Set<VirtualAddress>,
    at now: Instant,
    _ operations: inout Operations,
    _ outbox: inout Outbox
  ) {
    forwarder.stop(id, &outbox)
    drain?.addresses.removeAll(where: staying.contains)
    switch drain?.stage {
    case .running?: endDrain(Self.reloaded, of: id, settings, at: now, &operations, &outbox)
    // The kernel's answer may be on its way to the old name.
    case .removing?: removeDrained(of: id, settings, &operations, &outbox)
    case .switching?, nil: drain = nil
    }
  }
}
