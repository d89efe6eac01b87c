// A group whose master VRRP elects, among this host and routers that may be no nodes of the cluster. What a group does with its
// addresses, probes and hooks is the same. Only who is master is another matter: `VirtualRouter` says when a backup has waited for
// long enough, and who outranks a master.
//
// VRRP knows no handover and no answer. Who gives a group up lets go of the addresses, says so, and another router takes them.

import Base
import VRRP

extension Group {
  /// What this host advertises. In maintenance, or without some of the addresses, it serves only if no better router does. A master
  /// that is about to give up for that keeps its priority, so that nobody takes the group while `before-release` runs.
  private func routerPriority(_ context: Context) -> Int {
    let priority: Int = max(health.effectivePriority(base: settings.priorities[context.here] ?? 1), 1)
    if isHolding, case .master(let mastership) = state, mastership.keptThough == nil { return priority }
    if context.isInMaintenance { return 1 }
    return coverage.gaps.isEmpty ? priority : min(priority, 2)
  }

  /// Takes what another router advertises.
  mutating func hear(
    _ advertisement: Advertisement,
    from source: IPAddress,
    to own: IPAddress,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    let (priority, preempts) = (routerPriority(context), mayPreempt(context))
    let meaning = router?.hear(
      advertisement,
      from: source,
      to: own,
      priority: priority,
      preempts: preempts,
      at: context.now
    )
    // What a lesser master said before it heard of this one may still arrive.
    guard meaning == .rival, case .master(let mastership) = state, context.now - since >= Timing.echo else { return }
    // The neighbours have heard from it as well.
    announceAnew(context)
    // It has given way when it advertises no more.
    repeatMasterHook(from: context.now + advertisement.interval * 2)
    guard !mastership.hasRival else { return }
    updateMastership { $0.hasRival = true }
    outbox.journal(.rivalSeen(group: settings.name, node: name(of: source, context)))
  }

  /// Whether this host would take over from a lesser master.
  private func mayPreempt(_ context: Context) -> Bool {
    guard settings.preempt, !past.isPreemptionHeld, ineligibility(context) == nil else { return false }
    return provenAt(context).map { context.now >= $0 } ?? false
  }

  /// Whoever is no master listens. After a pause of this agent, silence is no evidence.
  mutating func listenToRouters(_ context: Context) {
    guard !isMaster, let router else { return }
    if case .backup = router.state, !context.isInSelfDoubt { return }
    self.router?.listen(at: context.now)
  }

  // MARK: Backup

  /// Takes over when no better router has advertised for long enough.
  mutating func concludeRouterBackup(_ context: Context, _ outbox: inout Outbox) -> Bool {
    let ineligibility = ineligibility(context)
    if let ineligibility, ineligibility.isFault {
      become(.fault(ineligibility), because: .ineligible(ineligibility), context, &outbox)
      return true
    }
    if resolvePromotionHook(context, &outbox) { return true }
    // Of a node that elects without VRRP.
    refuseOffers(context, &outbox)
    guard ineligibility == nil || ineligibility == .maintenance,
      let end = router?.masterDownAt(priority: routerPriority(context)),
      !wait(for: .masterDown, until: end, context),
      !(context.drainingUntil.map { wait(for: .draining, until: $0, context) } ?? false),
      let cause = router?.cause(at: context.now)
    else {
      dropPermits(&outbox)
      return false
    }
    // A node that is master and does not advertise elects without VRRP: one of the two has another configuration.
    if case .silence = cause, incumbent(context) != nil {
      router?.listen(at: context.now)
      return true
    }
    guard promote(term: terms.next, because: reason(cause, context), after: [.hook], context, &outbox) else {
      return false
    }
    router?.becomeMaster(at: context.now)
    let handicap: Ineligibility? = ineligibility ?? coverage.reasons(settings).first
    updateMastership { $0.keptThough = handicap }
    return true
  }

  private func reason(_ cause: VirtualRouter.Cause, _ context: Context) -> Reason {
    switch cause {
    case .silence(nil, _): .noMaster
    case .silence(let master?, let span): .masterSilent(node: name(of: master, context), silence: span)
    case .stop(let master): .masterReleased(node: name(of: master, context))
    case .precedence(let master): .tookPrecedence(over: name(of: master, context))
    }
  }

  // MARK: Master

  /// Advertises, or lets go because a better router does. Whether it lets go.
  mutating func followRouter(_ phase: Mastership.Phase, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let router, needsLease else { return false }
    guard case .master = router.state else {
      let master = router.master(at: context.now).map { name(of: $0, context) } ?? "another router"
      release(next: .backup(.yielded(node: master), hasYielded: true), &outbox)
      return true
    }
    if self.router?.takeDue(at: context.now) ?? false { advertise(routerPriority(context), &outbox) }
    if case .master(let master)? = self.router?.state { _ = wait(for: .advertisement, until: master.dueAt, context) }
    return false
  }

  private func advertise(_ priority: Int, _ outbox: inout Outbox) {
    guard let router = router?.settings else { return }
    let advertisement = Advertisement(
      version: router.version,
      router: router.number,
      priority: UInt8(clamping: priority),
      interval: router.interval,
      addresses: settings.advertisedAddresses,
      password: router.password
    )
    outbox.effects.append(.advertise(group: id, advertisement))
  }

  /// Lets go of the group when something forbids to hold it, or an operator asks. Whether it does.
  mutating func considerGivingUp(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard case .master(let mastership) = state, case .holding(let holding) = mastership.phase else { return false }
    if let rival = betterNode(context) {
      router?.listen(at: context.now)
      release(next: .backup(.yielded(node: context.names[rival]), hasYielded: true), &outbox)
      return true
    }
    let gap: Ineligibility? = coverage.reasons(settings).first
    switch ineligibility(context) {
    case .heldElsewhere(let node)?:
      release(next: .backup(.ineligible(.heldElsewhere(node: node)), hasYielded: true), &outbox)
      return true
    case let fault? where fault.isFault:
      guard fault.isImmediate || prepareRelease(because: .givenUp(fault.cause), context, &outbox) else { return false }
      release(next: .fault(fault), &outbox)
      return true
    // It stays where nobody else took it.
    case .maintenance? where mastership.keptThough != .maintenance: return giveUp(for: .maintenance, context, &outbox)
    case nil where mastership.keptThough != nil && mastership.keptThough != gap:
      updateMastership { $0.keptThough = gap }
    default: break
    }
    if holding.isReleaseRequested { return giveUp(for: .operator, context, &outbox) }
    if gap != nil, mastership.keptThough == nil { return giveUp(for: .coverage, context, &outbox) }
    if holding.releaseHook != nil {
      notifyIfPreparedInVain()
      forgetPlannedRelease()
    }
    return false
  }

  /// Lets go and becomes a backup once `before-release` has run. Whether it lets go now.
  private mutating func giveUp(for cause: HandoverCause, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard prepareRelease(because: .givenUp(cause), context, &outbox) else { return false }
    release(next: .backup(.givenUp(cause), hasYielded: false), &outbox)
    if cause == .operator { past.isPreemptionHeld = true }
    return true
  }

  /// Goes on holding the group.
  mutating func forgetPlannedRelease() { updateHolding { ($0.isReleaseRequested, $0.releaseHook) = (false, nil) } }

  /// A node that is master as well, and the better one. It may elect without VRRP.
  private func betterNode(_ context: Context) -> Int? {
    peers.indices.first { node in
      guard context.peers[node].isTwoWay, let record = peers[node].record, record.state == .master else { return false }
      return Rank(record, address: context.addresses[node]) > ownRank(context)
    }
  }

  /// Tells the other routers that this one stops, now that the addresses are gone, unless one of them has taken over.
  mutating func stopRouter(_ context: Context, _ outbox: inout Outbox) {
    guard case .master? = router?.state else { return }
    if router?.stop(at: context.now) ?? false { advertise(Int(Advertisement.stopping), &outbox) }
  }

  // MARK: Operators

  /// Gives the group up for an operator, or says why not.
  mutating func giveUp(_ request: UInt64, to target: Int?, _ context: Context, _ outbox: inout Outbox) {
    if let refusal = refusal(ofGivingUpTo: target, context) {
      outbox.effects.append(.answer(request: request, .refused(refusal)))
      return
    }
    let patience = (settings.vrrp?.interval ?? .zero) * 5 + Self.requestTime + settings.hookPatience
    self.request = OperatorRequest(id: request, target: context.here, deadline: context.now + patience)
    updateHolding { $0.isReleaseRequested = true }
    evaluate(context, &outbox)
  }

  private func refusal(ofGivingUpTo target: Int?, _ context: Context) -> String? {
    let name = settings.name
    if request != nil { return "a handover of \(name) is already under way; ask again when it has ended" }
    guard isHolding else {
      return isMaster
        ? "\(name) is changing hands just now; ask again"
        : "VRRP has no way to ask a master for \(name); hand it over there"
    }
    guard target == nil else { return "VRRP elects who takes \(name) over; leave out the node" }
    return nil
  }

  /// Answers the operator when another router is master, or none has become one.
  mutating func resolveRequest(
    _ request: OperatorRequest,
    _ router: VirtualRouter,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    if case .holding(let holding) = phase, holding.isReleaseRequested { return }
    if !isMaster, let master = router.master(at: context.now) {
      answer(.done(master: name(of: master, context)), &outbox)
    } else if isHolding || !wait(for: .request, until: request.deadline, context) {
      answer(.refused("no other router took \(settings.name) over; it is served from here again"), &outbox)
    }
  }

  // MARK: Names

  /// The node with this address, or else the address.
  private func name(of router: IPAddress, _ context: Context) -> String {
    context.addresses.firstIndex(of: router).map { context.names[$0] } ?? "\(router)"
  }

  /// The node that is master by VRRP.
  func routerNode(_ context: Context) -> Int? {
    router?.master(at: context.now).flatMap { context.addresses.firstIndex(of: $0) }
  }

  /// Notes who holds the group if that has changed, and that nobody does.
  mutating func noteRouterTenure(_ context: Context, _ outbox: inout Outbox) {
    guard publicState != .initial, !isMaster, let router else {
      tenure = .unknown
      return
    }
    // One that may take over has done so by then.
    let end = (router.masterDownAt(priority: 1) ?? context.now) + Self.vacancy
    guard wait(for: .vacancy, until: end, context) else {
      if case .vacant = tenure { return }
      tenure = .vacant(since: end, isNoted: true)
      return outbox.journal(.vacant(group: settings.name, for: Self.vacancy))
    }
    guard let master = router.master(at: context.now), tenure != .heldByRouter(master) else { return }
    tenure = .heldByRouter(master)
    outbox.journal(.masterSeen(group: settings.name, node: name(of: master, context), term: terms.current))
  }

  /// Follows a configuration with another protocol, or other settings of it. Whoever serves goes on.
  mutating func changeProtocol(_ context: Context, _ outbox: inout Outbox) {
    let former = router
    router = settings.vrrp.map { VirtualRouter($0) }
    if needsLease { router?.becomeMaster(at: context.now) }
    guard former == nil || router == nil else { return }
    answer(.refused("the configuration has changed, and the group has another protocol"), &outbox)
    notifyIfPreparedInVain()
    forgetPlannedRelease()
    handover = nil
  }
}
