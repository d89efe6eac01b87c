// The changes of state that `AnycastElection` calls for. A node that serves is a master, so hooks, lease and repairs
// work as in any group.

import Base

extension Group {
  /// Whether this is an anycast group that another node serves.
  package var isServedElsewhere: Bool {
    !election.hasOneMaster && peers.contains { AnycastElection.isServing($0.record) }
  }

  /// Whether that node also has a route for its clients.
  package var isReachableElsewhere: Bool {
    !election.hasOneMaster
      && peers.contains { peer in
        AnycastElection.isServing(peer.record) && Int(peer.record?.unrouted ?? 0) < settings.virtualAddresses.count
      }
  }

  /// Begins to serve when nothing speaks against it. Whether the state changed.
  mutating func concludeAnycastBackup(_ context: Context, _ outbox: inout Outbox) -> Bool {
    let ineligibility: Ineligibility? = ineligibility(context)
    if let ineligibility, ineligibility.isFault, !isDraining {
      become(.fault(ineligibility), because: .ineligible(ineligibility), context, &outbox)
      return true
    }
    if reviewPromotionHook(context, &outbox) { return true }
    guard ineligibility == nil, handover?.phase != .release else {
      promotion.permits.drop(&outbox)
      refuseOffers(context, &outbox)
      return false
    }
    // From a master whose file still says `failover`.
    if acceptRelease(context, &outbox) { return true }
    answerOffers(context, &outbox)
    guard
      let reason = AnycastElection.reasonToJoin(
        since: since,
        dampedUntil: dampedUntil(context),
        settings,
        peers,
        context,
        &alarms
      )
    else {
      if peers.offerer(context) == nil { promotion.permits.drop(&outbox) }
      return false
    }
    if !isClaiming, waitForSlot(of: .takeover, context, &outbox) { return false }
    return promote(term: terms.next, because: reason, context, &outbox)
  }

  /// Withdraws when something forbids to serve, and lets go once the routers have followed. Whether it lets go now.
  mutating func considerWithdrawing(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard case .anycast(var anycast) = election else { return false }
    let course: AnycastElection.Course = anycast.course(
      for: ineligibility(context),
      lacking: lacking(context),
      settings,
      peers,
      context,
      &alarms
    )
    election = .anycast(anycast)
    explain(course, &outbox)
    if case .ask = course { peers.request.send(context, &alarms, &outbox) }
    guard case .release(let cause) = course else {
      if releaseHook != nil { abandonMove() }
      return false
    }
    guard cause.isImmediate || prepareRelease(because: .ineligible(cause), context, &outbox) else { return false }
    release(next: cause.isFault ? .fault(cause) : .backup(.ineligible(cause), hasYielded: false), &outbox)
    return true
  }

  /// Keeps the reason up to date while the state stays `master`.
  private mutating func explain(_ course: AnycastElection.Course, _ outbox: inout Outbox) {
    let new: Reason =
      switch (course, reason) {
      case (.serve, .ineligible(let former)), (.serve, .keptThough(let former)): .recovered(from: former)
      case (.serve, _): reason
      case (.keep(let cause), _): .keptThough(cause)
      case (.linger(let cause), _), (.ask(let cause), _), (.release(let cause), _): .ineligible(cause)
      }
    guard new != reason else { return }
    if case .keep(let cause) = course, new.code != reason.code {
      outbox.journal(.kept(group: settings.name, though: cause))
    }
    reason = new
    outbox.isDirty = true
  }
}
