// What a promotion waits for. A permit changes nothing by itself: whoever asks for it is a backup that would take over now,
// or has been offered the group, and the answer is one more fact that the promotion needs. It counts only while the reason
// for asking stands. So an answer that comes late, or never, or to an agent that has died meanwhile, can make no master.
//
// The others see that a node waits for permits: it *claims* the group, and they leave it alone meanwhile.

import Base

/// Something that a promotion needs.
enum Permit {
  /// A majority of all nodes lets this one have the group, in this term.
  case majority(UInt64)
  /// These better nodes, which were waited for, have answered that they let this one go first. What holds them up may end
  /// just now, as when all wait for a report of the same node.
  case claim(over: Set<Int>)
  /// The operator's program before a promotion, such as one that fences the old master, has nothing against it.
  case hook
}

/// The permits that are being asked for, or granted.
struct Permits: Hashable, Codable, Sendable {
  /// Since when this node claims the group, as it passes over better ones.
  var claimedAt: Instant?
  /// Until when this node leaves the votes to others that want the group as well.
  var withdrawnUntil: Instant?
  /// Whether a voter has refused this node the group: somebody else may have it.
  var isRefused = false
  /// How far the hook is.
  var hook: HookAnswer?
  /// The pause after the hook refused.
  var pause = CoolDown()

  enum HookAnswer: Hashable, Codable, Sendable {
    /// It runs; after this time its silence is a refusal.
    case awaited(operation: UInt64, until: Instant)
    /// It has nothing against a promotion.
    case granted
  }

  /// Gives up what was asked for, and what was granted.
  mutating func drop() { (claimedAt, hook, isRefused) = (nil, nil, false) }
}

extension Group {
  /// Whether this node is about to take the group, and has the others leave it alone.
  var isClaiming: Bool { permits.withdrawnUntil == nil && (permits.hook != nil || permits.claimedAt != nil) }

  /// Whether another node claims the group, and goes before this one: whoever began, and of two that claim it the better.
  func isClaimed(_ context: Context) -> Bool {
    let own = ownRank(context)
    return peers.indices.contains { node in
      guard context.peers[node].isTwoWay, let record = peers[node].record, record.isClaiming, record.state == .backup,
        let rank = eligibleRank(of: node, context)
      else { return false }
      return !isClaiming || rank > own
    }
  }

  /// Asks for a permit if that has not been done. Whether it is there.
  mutating func obtain(_ permit: Permit, for reason: Reason, _ context: Context, _ outbox: inout Outbox) -> Bool {
    switch permit {
    case .majority(let term): obtainMajority(in: term, context, &outbox)
    case .claim(let better): obtainClaim(over: better, context, &outbox)
    case .hook: obtainHook(for: reason, context, &outbox)
    }
  }

  /// Who answers a claim and is no master then will not be one before the claim is settled. Of one that does not hear this
  /// node any report must do.
  private mutating func obtainClaim(over better: Set<Int>, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard !better.isEmpty else { return true }
    let claim = permits.claimedAt ?? context.now
    if permits.claimedAt == nil {
      permits.claimedAt = claim
      outbox.isDirty = true
    }
    let isOpen = lacksReport(context) { node, peer, status in
      better.contains(node) && !peer.hasAnswered(claimOf: claim, status)
    }
    if isOpen { requestReports(context, &outbox) }
    return !isOpen
  }

  private mutating func obtainHook(for reason: Reason, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let hook = settings.hooks[.beforePromote] else { return true }
    switch permits.hook {
    case .granted?: return true
    case .awaited?: return false
    case nil:
      let operation = nextOperation()
      let until = context.now + hook.timeout
      permits.hook = .awaited(operation: operation, until: until)
      let transition = Transition(from: .backup, to: .master, term: terms.next, reason: reason)
      run(.beforePromote, operation, transition, &outbox)
      outbox.isDirty = true
      _ = wait(for: .promotionHook, until: until, context)
      return false
    }
  }

  /// Takes the hook's answer, if it is still waited for.
  mutating func promotionHookFinished(
    operation: UInt64,
    refusal: String?,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    guard case .awaited(operation, let until) = permits.hook else { return }
    if let refusal {
      refusePromotion(refusal, context, &outbox)
    } else if context.now < until {
      permits.hook = .granted
    }
  }

  /// Takes the hook's silence for a refusal when its time has come, and forgets a refusal that is over. Whether anything
  /// changed.
  mutating func resolvePromotionHook(_ context: Context, _ outbox: inout Outbox) -> Bool {
    if case .awaited(_, let until) = permits.hook, !wait(for: .promotionHook, until: until, context) {
      let patience = settings.hooks[.beforePromote]?.timeout ?? .zero
      refusePromotion("no answer within \(patience.readable)", context, &outbox)
      return true
    }
    guard let refusal = permits.pause.refusal, !wait(for: .promotionPause, after: refusal, context) else {
      return false
    }
    permits.pause.end()
    outbox.isDirty = true
    return true
  }

  /// Stays a backup for a while, so that another node can take over.
  private mutating func refusePromotion(_ cause: String, _ context: Context, _ outbox: inout Outbox) {
    permits.hook = nil
    permits.pause.refuse(because: cause, at: context.now)
    outbox.isDirty = true
    outbox.journal(.promotionRefused(group: settings.name, cause: cause))
  }

  /// Gives up all permits, whose reason is gone.
  mutating func dropPermits(_ outbox: inout Outbox) {
    if isClaiming { outbox.isDirty = true }
    permits.drop()
  }

  /// Claims the group no longer for want of better nodes' answers.
  mutating func dropClaim(_ outbox: inout Outbox) {
    permits.isRefused = false
    guard permits.claimedAt != nil else { return }
    permits.claimedAt = nil
    outbox.isDirty = true
  }

  /// Becomes master once all permits are there: the kernel gets the addresses, and the peers hear of it at once. Whether it
  /// did.
  ///
  /// - Parameter start: Since when those who handed the group on have been master; nil when nobody did.
  mutating func promote(
    term: UInt64,
    because reason: Reason,
    masterSince start: Instant? = nil,
    after needed: [Permit] = [.hook],
    _ context: Context,
    _ outbox: inout Outbox
  ) -> Bool {
    for permit in [.majority(term)] + needed where !obtain(permit, for: reason, context, &outbox) { return false }
    // A refusal is over as well: a node in maintenance takes back in spite of it what its successor dropped.
    permits.pause = CoolDown()
    terms.take(term)
    handover = nil
    past.master = nil
    past.isPreemptionHeld = false
    let operation = acquire(&outbox)
    keepTerm(&outbox)
    let mastership = Mastership(since: start ?? context.now, phase: .acquiring(operation: operation))
    become(.master(mastership), because: reason, context, &outbox)
    return true
  }
}
