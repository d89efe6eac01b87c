// Handles `baton handover`, which the operator may run on any node.

import Base

extension Group {
  /// Begins a manual handover, or answers with a refusal. Without a target, a master picks the best successor, and a
  /// backup picks itself.
  mutating func operatorHandover(id request: UInt64, to target: Int?, isForced: Bool = false, _ pass: inout Pass) {
    let deadline: Instant = pass.now + Handovers.requestTimeout + settings.hookTimeout
    if target == nil || target == pass.here, handover?.phase == .ready, handover?.cause == .returned,
      handovers.request == nil
    {
      // The group is on its way here after a restart, so the command only waits for it.
      return handovers.accept(OperatorRequest(id: request, target: pass.here, deadline: deadline))
    }
    if let refusal = refusal(of: target, isForced: isForced, pass.context) {
      // Naming the master moves nothing, but tells it to keep the group from a restarted node.
      if let target, target == (isMaster ? pass.here : peers.incumbent(pass.context)) {
        handovers.choice = pass.context.ids[target]
      }
      return pass.emit(.answer(request: request, .refused(refusal)))
    }
    switch election {
    case .native:
      guard let target = target ?? (isMaster ? defaultSuccessor(pass.context) : pass.here) else { return }
      handovers.accept(OperatorRequest(id: request, target: target, deadline: deadline))
      peers[target].refusedUntil = nil
      if isMaster {
        _ = offer(to: target, cause: .operator, &pass)
      } else {
        if target == pass.here { handovers.isPreemptionHeld = false }
        var demand = Handover(.demand, with: target, cause: .operator, pass.context)
        demand.deadline = deadline
        handovers.begin(demand, &pass)
      }
    case .vrrp(let vrrp):
      let end: Instant = deadline + vrrp.router.settings.interval * 5
      handovers.accept(OperatorRequest(id: request, target: pass.here, deadline: end))
      state.updateHolding { $0.isReleaseRequested = true }
    case .anycast: break
    }
    evaluate(&pass)
  }

  /// Handles `baton handover --force`: declares the target's database the true primary, and moves the group there. The
  /// target defaults to this node. In a group without a single primary, forcing only overrules a `Handicap`.
  mutating func forcedHandover(id request: UInt64, to target: Int?, _ pass: inout Pass) {
    guard primary.isActive, primary.role != .writer, case .native = election else {
      return operatorHandover(id: request, to: target, isForced: true, &pass)
    }
    let target: Int = target ?? pass.here
    if let refusal = busyRefusal ?? refusalToForce(target, pass.context) {
      return pass.emit(.answer(request: request, .refused(refusal)))
    }
    if target == pass.here { forcePrimary(&pass) }
    let deadline: Instant = pass.now + Handovers.requestTimeout + settings.hookTimeout
    handovers.accept(OperatorRequest(id: request, target: target, deadline: deadline, isForced: true))
    peers[target].refusedUntil = nil
    pass.tellPeers()
    // A master makes no offer yet: it does so once the target reports that its database is the forced primary.
    guard !isMaster else { return }
    var demand = Handover(.demand, with: target, cause: .operator, pass.context)
    demand.deadline = deadline
    handovers.begin(demand, &pass)
  }

  /// The successor when the operator names none.
  private func defaultSuccessor(_ context: Context) -> Int? {
    equalSuccessor(context) ?? peers.bestHandoverOnlySuccessor(context) ?? peers.bestSuccessor(context)
      ?? equalKeeper(context)
  }

  /// The refusal message if another handover or a change of master is in progress, and nil otherwise.
  private var busyRefusal: String? {
    let busy: String = "a handover of \(settings.name) is already in progress; try again when it has finished"
    if handovers.request != nil { return busy }
    if case .native = election, let handover, handover.phase != .request { return busy }
    return isMaster && !isHolding && election.hasOneMaster ? "\(settings.name) is changing master; try again" : nil
  }

  /// Why a handover cannot be begun; nil when it can.
  private func refusal(of target: Int?, isForced: Bool, _ context: Context) -> String? {
    let name: String = settings.name
    if let busyRefusal { return busyRefusal }
    switch election {
    case .native:
      return isMaster
        ? refusalAsMaster(of: target, isForced: isForced, context)
        : refusalAsBackup(of: target, isForced: isForced, context)
    case .vrrp:
      guard isHolding else { return "VRRP cannot request \(name) from its master; run the handover on the master" }
      guard target == nil else { return "VRRP elects the next master of \(name); do not name a node" }
      return peers.bestSuccessor(context).flatMap { loss(on: $0, inPlaceOf: context.here, isForced: isForced, context) }
    case .anycast:
      return "\(name) is an anycast group, which every healthy node serves; "
        + "to take a node out, run `baton maintenance on` there"
    }
  }

  private func refusalAsMaster(of target: Int?, isForced: Bool, _ context: Context) -> String? {
    let name: String = settings.name
    if target == context.here { return "\(context.names[context.here]) is already master of \(name)" }
    guard let target = target ?? defaultSuccessor(context) else {
      return "no other node is ready to take \(name) over; `baton status \(name)` says why"
    }
    return inability(of: target, inPlaceOf: context.here, isForced: isForced, context)
  }

  private func refusalAsBackup(of target: Int?, isForced: Bool, _ context: Context) -> String? {
    let name: String = settings.name
    let target = target ?? context.here
    guard let master = peers.incumbent(context) else { return refusalWithoutMaster(of: target, context) }
    if target == master { return "\(context.names[master]) is already master of \(name)" }
    return inability(of: target, inPlaceOf: master, isForced: isForced, context)
  }

  /// Returns why a manual handover of a group without a master is refused, or nil if it is allowed. Only a
  /// `handover-only` node can be the target, since any other node takes over by itself if it can.
  private func refusalWithoutMaster(of target: Int, _ context: Context) -> String? {
    let name: String = settings.name
    if let refusal = refusalOfFormerPrimary(target, context) { return refusal }
    guard isHandoverOnly(target, context) || peers.report(of: target, context)?.awaitsOperator == true else {
      guard let waiting = peers.bestHandoverOnlySuccessor(context).map({ context.names[$0] }) else {
        if election.ping?.isBlocked == true, let evidence = evidenceOfMaster(context) { return evidence }
        return "no live node is master of \(name), so there is nothing to hand over"
      }
      return "no live node is master of \(name); `baton handover \(name) --to \(waiting)` lets \(waiting) take over"
    }
    if let obstacle = obstacle(to: target, context) { return obstacle }
    if let refusal = refusalForBGPSessions(of: target, context) { return refusal }
    // With a quorum the vote decides, since a report of a master may be stale: a witness notices a death late.
    if needsMajority, isElectable(context) { return nil }
    return evidenceOfMaster(context).map { "\(context.names[target]) cannot take \(name) over: \($0)" }
  }

  /// Returns a refusal if the group has no master and another candidate has better BGP sessions than the target.
  private func refusalForBGPSessions(of target: Int, _ context: Context) -> String? {
    let routed: Reachability = reachability(of: target, context)
    let better: Int? = peers.indices.first {
      routed.isBehind(reachability(of: $0, context)) && isLessAble(target, than: $0, context)
        && obstacle(to: $0, context) == nil
    }
    guard let better else { return nil }
    let other: String = context.names[better]
    return routed.refusal(toMove: settings.name, to: context.names[target], ratherThan: other)
      + ", and `baton handover \(settings.name) --to \(other)` lets \(other) take over"
  }

  /// Why the group may have a master though this node hears none; nil when nothing suggests that.
  func evidenceOfMaster(_ context: Context) -> String? {
    if let witness = peers.indices.first(where: { peers.report(of: $0, context)?.hearsMaster == true }) {
      return "\(context.names[witness]) still hears a master; repair the heartbeat path, or stop that master"
    }
    if election.ping?.isBlocked == true {
      return "an unheard master answers pings of the VIP; repair the heartbeat path, or stop that master"
    }
    return isElectable(context)
      ? nil : "this node hears no majority of the voters; `baton status` says which are missing"
  }

  private func inability(of node: Int, inPlaceOf master: Int, isForced: Bool, _ context: Context) -> String? {
    let name = context.names[node]
    if node == context.here, let obstacle = obstacle(to: node, context) { return obstacle }
    if isLessAble(node, than: master, context) {
      let routed: Reachability = reachability(of: node, context)
      if routed.isBehind(reachability(of: master, context)) {
        return routed.refusal(toMove: settings.name, to: name, ratherThan: context.names[master])
      }
      return "\(name) cannot serve all addresses of \(settings.name) that \(context.names[master]) serves; "
        + "`baton status \(settings.name)` on \(name) says why"
    }
    return obstacle(to: node, context) ?? loss(on: node, inPlaceOf: master, isForced: isForced, context)
  }

  /// Why a node could not hold the group even at the operator's request; nil when it could.
  private func obstacle(to node: Int, _ context: Context) -> String? {
    let name: String = context.names[node]
    if let refusal = refusalOfFormerPrimary(node, context) { return refusal }
    guard node != context.here else {
      let isNeeded: Bool = isLastResort(context) && peers.incumbent(context) == nil && !peers.hasEligibleNode(context)
      guard let ineligibility = ineligibility(context, ignoringProbes: isNeeded), ineligibility != .awaitsOperator,
        !sharesAllFailures(node, context)
      else { return nil }
      return "\(name) is not eligible for \(settings.name): \(ineligibility)"
    }
    if !context.peers[node].isAlive { return "\(name) is unreachable from this node" }
    if !context.peers[node].isTwoWay { return "\(name) does not receive this node's heartbeats" }
    guard let record = peers[node].record else { return "\(name) has no priority in \(settings.name)" }
    if record.isEligible || record.awaitsOperator || sharesAllFailures(node, context) { return nil }
    let why = Reason.text(code: record.reason).map { " (\($0))" } ?? ""
    return "\(name) is not eligible for \(settings.name)\(why); `baton status \(settings.name)` on \(name) says more"
  }

  /// Answers the operator's handover request once the target is master, or the request has timed out.
  mutating func reviewRequest(_ pass: inout Pass) {
    guard let request = handovers.request else { return }
    switch election {
    case .native:
      let target: String = pass.context.names[request.target]
      // A former master reports its old term until its kernel has removed the VIPs.
      let isDone: Bool =
        request.target == pass.here
        ? isHolding : !isMaster && peers.newest(of: peers.masters(pass.context)) == request.target
      // A forced handover is complete only once the target has heard of it, even if the target is master already.
      let isHeard: Bool =
        !request.isForced || request.target == pass.here
        || peers.hasReported(
          request.target,
          since: request.deadline - Handovers.requestTimeout - settings.hookTimeout,
          pass.context
        )
      if isDone, isHeard {
        handovers.answer(.done(master: target), &pass)
      } else if pass.wait(for: .request, until: request.deadline) == .over {
        let time: String = (Handovers.requestTimeout + settings.hookTimeout).readable
        // The check for missing VIPs is repeated, since the master's list may have arrived only after the request.
        let loss: String? = peers.incumbent(pass.context).flatMap {
          self.loss(on: request.target, inPlaceOf: $0, isForced: true, pass.context)
        }
        let evidence: String? =
          isHandoverOnly(request.target, pass.context) && !isMaster && peers.incumbent(pass.context) == nil
          ? evidenceOfMaster(pass.context) : nil
        let timeout: String = "\(target) did not take \(settings.name) over within \(time)"
        handovers.answer(.refused(loss ?? evidence.map { "\(timeout): \($0)" } ?? timeout), &pass)
      }
    case .vrrp(let vrrp):
      if state.holding?.isReleaseRequested == true { return }
      if !isMaster, let master = vrrp.router.master(at: pass.now) {
        handovers.answer(.done(master: pass.context.members.name(ofRouter: master)), &pass)
      } else if isHolding || pass.wait(for: .request, until: request.deadline) == .over {
        handovers.answer(.refused("no other router took \(settings.name) over; this node is master again"), &pass)
      }
    case .anycast: break
    }
  }
}
