// The changes of state that `AnycastElection` calls for. A node that serves is a master, so hooks, lease and repairs
// work as in any group.

import Base

extension Group {
  /// Whether this is an anycast group that another node serves.
  package var isServedElsewhere: Bool {
    !election.hasOneMaster && peers.contains { AnycastElection.isServing($0.record) }
  }

  /// Whether another node serves this anycast group and has a BGP route for at least one VIP.
  package var isReachableElsewhere: Bool {
    !election.hasOneMaster
      && peers.contains { peer in
        AnycastElection.isServing(peer.record) && Int(peer.record?.unrouted ?? 0) < settings.virtualAddresses.count
      }
  }

  /// Joins the anycast group once this node is eligible and its waits are over. Docs/Design/Election.md#anycast
  mutating func decideAnycastBackup(_ pass: inout Pass) -> RuleResult {
    let ineligibility: Ineligibility? = ineligibility(pass.context)
    if let ineligibility, ineligibility.isFault, !isDraining {
      become(faulty: ineligibility, &pass)
      return .changed
    }
    if decidePromotionHook(&pass) == .changed { return .changed }
    guard ineligibility == nil, handover?.phase != .release else {
      promotion.permits.drop(&pass)
      refuseOffers(&pass)
      return .settled
    }
    // During a rolling change of `mode`, a master that is still configured for `failover` may hand the group over.
    if decideAccepting(&pass) == .changed { return .changed }
    answerOffers(&pass)
    switch AnycastElection.joining(since: since, dampedUntil: dampedUntil(pass.context), settings, peers, pass.context)
    {
    case .now(let reason):
      if !isClaiming, waitForSlot(of: .takeover, &pass) == .pending { return .settled }
      return promote(term: terms.next, because: reason, &pass)
    case .after(let alarm, let time): pass.wait(for: alarm, until: time)
    case .blocked: break
    }
    if peers.offerer(pass.context) == nil { promotion.permits.drop(&pass) }
    return .settled
  }

  /// Withdraws an ineligible node from the anycast group, and removes the VIPs once the routers have had time to react.
  /// Docs/Design/Election.md#anycast
  mutating func decideWithdrawing(_ pass: inout Pass) -> RuleResult {
    guard case .anycast(var anycast) = election else { return .settled }
    let course: AnycastElection.Course = anycast.reviewCourse(
      for: ineligibility(pass.context),
      lacking: lacking(pass.context),
      isLastResort: isLastResort(pass.context),
      settings,
      peers,
      &pass
    )
    election = .anycast(anycast)
    explain(course, &pass)
    if case .ask = course { peers.request.send(&pass) }
    guard case .release(let cause) = course else {
      if releaseHook != nil { abandonMove() }
      return .settled
    }
    guard cause.isImmediate || prepareRelease(because: .ineligible(cause), &pass) == .over else { return .settled }
    release(next: cause.isFault ? .fault(cause) : .backup(.ineligible(cause), hasYielded: false), &pass)
    return .changed
  }

  /// Keeps the reason up to date while the state stays `master`.
  private mutating func explain(_ course: AnycastElection.Course, _ pass: inout Pass) {
    let new: Reason =
      switch (course, reason) {
      case (.serve, .ineligible(let former)), (.serve, .keptThough(let former)): .recovered(from: former)
      case (.serve, _): reason
      case (.keep(let cause), _): .keptThough(cause)
      case (.linger(let cause), _), (.ask(let cause), _), (.release(let cause), _): .ineligible(cause)
      }
    guard new != reason else { return }
    if case .keep(let cause) = course, new.code != reason.code {
      pass.journal(.group(settings.name, .kept(though: cause)))
    }
    reason = new
    pass.tellPeers()
  }
}
