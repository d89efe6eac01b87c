// A backup watches the master, and takes over when there is none.
//
// The highest-ranked live node takes over at once. Each lower rank waits a little longer, so that a better one can be
// seen doing it first. There is no skew: rank, not chance, decides. A returning node that outranks the master asks for
// the group and never grabs it. Docs/Design/Election.md#takeover says why no two take over at once where nothing is
// lost.

import Base
import Settings

extension Group {
  mutating func concludeBackup(_ context: Context, _ outbox: inout Outbox) -> Bool {
    let ineligibility = ineligibility(context)
    // A stopping node stays a backup while it drains, so that it can take the group back.
    if let ineligibility, ineligibility.isFault, !isDraining {
      become(.fault(ineligibility), because: .ineligible(ineligibility), context, &outbox)
      return true
    }
    let master = peers.incumbent(context)
    if let master { addresses.missing = peers.missingAddresses(on: context.here, of: master, settings) }
    let isAble =
      ineligibility == nil || mayTakeBack(ineligibility, context) || mayTakeBackDrained(context)
      || resumesIneligible(context)
    if !isAble || master != nil && peers.offerer(context) == nil { promotion.permits.drop(&outbox) }
    if reviewPromotionHook(context, &outbox) { return true }
    if ineligibility == nil {
      if acceptRelease(context, &outbox) { return true }
      // The voters are being asked.
      if quorum(context) != nil, isClaiming,
        peers.indices.contains(where: { peers.openRelease(of: $0, terms, context) != nil })
      {
        return false
      }
      answerOffers(context, &outbox)
    } else {
      refuseOffers(context, &outbox)
    }

    if let master {
      handovers.lastMaster = master
      promotion.permits.stopAskingPeers(&outbox)
      addresses.takeEarlyConflict()
      state.updateBackup { $0.masterlessSince = nil }
      considerPreemption(of: master, ineligibility, context, &outbox)
      return false
    }
    if handover?.phase == .request { handovers.current = nil }
    if election.ping?.isBlocked == true {
      // There is a master. Once it is gone, the ranks take their turns from the beginning.
      promotion.permits.drop(&outbox)
      addresses.takeEarlyConflict()
      state.updateBackup { $0.masterlessSince = nil }
      return false
    }
    if isAble, leaveToOwner(context, &outbox) { return true }
    return isAble ? considerTakeover(context, &outbox) : noteMasterless(context)
  }

  /// Notes that there is no master. Never a change that leads to more.
  private mutating func noteMasterless(_ context: Context) -> Bool {
    state.updateBackup { $0.masterlessSince = $0.masterlessSince ?? context.now }
    return false
  }

  /// Takes over a group without a master when it is this node's turn. Returns whether it did.
  private mutating func considerTakeover(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard case .backup(var backup) = state else { return false }
    let isFirstLook = backup.masterlessSince == nil
    let start = backup.masterlessSince ?? context.now
    backup.masterlessSince = start
    state = .backup(backup)
    // While a successor has our release, the group is on its way.
    guard handover?.phase != .release, election.ping?.holdsBack != true else { return false }
    if let end = context.catchUpUntil, alarms.wait(for: .catchUp, until: end, context) { return false }
    let delay = context.timing.rankDelay + context.roundTrip * 2 + context.pacing
    // After the timeout, stop waiting for nodes that could have taken over. The backups time out in order of rank.
    let resumes: Bool = precedence(context) != nil
    let better = isDraining || resumes ? [] : peers.contenders(above: ownRank(context), in: settings, context)
    // For as long as this node could not take over itself, it has not waited for anybody.
    backup.electableSince = hearsMajority(context) ? backup.electableSince ?? context.now : nil
    let waitingSince = max(start, promotion.candidacy?.since ?? start, backup.electableSince ?? context.now)
    var timeoutEnds = waitingSince + timeout(context) + delay * better.count
    if !isFirstLook, let former = backup.timeoutEnds { timeoutEnds = max(timeoutEnds, former) }
    backup.timeoutEnds = timeoutEnds
    let isOverdue = !alarms.wait(for: .timeout, until: timeoutEnds, context)
    let contenders = isOverdue ? [] : contenders(among: better, backup.contest.contenders, isFirstLook: isFirstLook)
    backup.contest.update(contenders, at: context.now)
    state = .backup(backup)
    // The last master and then the newest drain go before every rank: their connections live on only there.
    if resumerEnds(context).map({ alarms.wait(for: .rankDelay, until: $0, context) }) == true
      || !isOverdue && !resumes && peers.hasDrainer(since: delivery.runningDrain?.term, context)
    {
      // Unless the drainer has released the group to this node, which is asking its hook for that.
      if peers.offerer(context) == nil { promotion.permits.drop(&outbox) }
      return false
    }
    let able = candidacyEnds(context)
    let begin = max(start + handoverTimeout(context), able, backup.contest.since)
    if alarms.wait(for: .rankDelay, until: begin + delay * contenders.count, context) {
      promotion.permits.stopAskingPeers(&outbox)
      // A contender that is heard again may not outrank this node after all.
      if peers.lacksReport(
        context,
        from: { node, peer, _ in peer.record == nil && contenders.contains { $0.node == node } }
      ) {
        peers.request.send(context, &alarms, &outbox)
      }
      return false
    }
    // Clients wait for a new primary. Asking every node takes one round trip, and makes the waits for news unnecessary.
    // A node that passes over all ranks has to ask anyway.
    var awaited = Set(contenders.map(\.node))
    if resumes, !isOverdue { awaited.formUnion(peers.liveMembers(of: settings, context)) }
    if settings.followsPrimary, !isOverdue { awaited = Set(peers.indices.filter { context.peers[$0].isAlive }) }
    return takeOver(asking: awaited, othersSince: able, isOverdue: isOverdue, context, &outbox)
  }

  /// Takes the group once the other nodes have reported, and none has a better claim. Whether the state changed.
  private mutating func takeOver(
    asking awaited: Set<Int>,
    othersSince able: Instant,
    isOverdue: Bool,
    _ context: Context,
    _ outbox: inout Outbox
  ) -> Bool {
    if !isOverdue,
      peers.lacksReport(context, from: { node, peer, _ in !awaited.contains(node) && !peer.hasSpoken(since: able) })
    {
      promotion.permits.stopAskingPeers(&outbox)
      peers.request.send(context, &alarms, &outbox)
      return false
    }
    if !isOverdue, isOutbid(context) {
      promotion.permits.drop(&outbox)
      return false
    }
    // With a quorum, the node waits for its slot when it asks for votes.
    if !needsMajority, !isClaiming, waitForSlot(of: .takeover, context, &outbox) { return false }
    return promote(
      term: terms.next,
      because: takeoverReason(context),
      displacing: handovers.lastMaster,
      after: [.preVote(of: awaited), .hook],
      context,
      &outbox
    )
  }

  /// How long other live nodes are waited for at most, to take a group or to say how they stand: longer than all of
  /// them need one after the other, with their hooks. A node that neither takes the group nor lets it go is faulty.
  package func timeout(_ context: Context) -> Duration {
    max(.seconds(10), (context.timing.rankDelay * 2 + settings.hookTimeout) * peers.count)
  }

  /// When a node that has just become able to take over, or changed its rank, may take over: not before the others had
  /// the time to hear of that, and it of what they did when they had not; and after a link returned or a new
  /// configuration brought a node, not before a master that could not be heard until then had the time to be heard.
  private func candidacyEnds(_ context: Context) -> Instant {
    let others = peers.members(of: settings, context)
    let unheard = others.filter { !context.peers[$0].isAlive }
    var end = since
    if let candidacy = promotion.candidacy, unheard.count < others.count, !settings.followsPrimary {
      end = candidacy.rankedSince + max(context.roundTrip * 2, Timing.candidacy)
    }
    for peer in unheard {
      for start in [addresses.availability.linkReturnedAt, peers[peer].joinedAt] {
        if let start { end = max(end, start + context.listeningTime) }
      }
    }
    return end
  }

  /// How long a new master is waited for after the old one has said that it handed the group over, or has left: the
  /// report of the one may arrive before that of the other.
  private func handoverTimeout(_ context: Context) -> Duration {
    guard let former = handovers.lastMaster, !settings.followsPrimary else { return .zero }
    let timeout = Timing.handoverTimeout + context.roundTrip * 2
    let status = context.peers[former]
    // A master that shut down has already handed over, if it could.
    guard status.isAlive else { return status.death == .shutdownNotice ? timeout : .zero }
    // A release names the next term; a master that gives way in another manner keeps its own.
    return peers[former].record.map { $0.term > terms.ofMasters } ?? false ? timeout : .zero
  }

  /// Whether this node, in maintenance or waiting for the operator, has just handed the group over: should the
  /// successor fail at once, it is better served from here than not at all. The term rules out nodes that handed it to
  /// the same successor earlier.
  private func mayTakeBack(_ ineligibility: Ineligibility?, _ context: Context) -> Bool {
    guard ineligibility?.allowsTakingBack == true, !context.isHeldDown, case .backup(let backup) = state,
      let successor = backup.successor, terms.current == terms.handedOver,
      handovers.lastMaster.map({ context.names[$0] == successor }) ?? true,
      context.now - max(since, handovers.unaccepted?.at ?? since) < .seconds(2) + settings.hookTimeout
    else { return false }
    return peers.indices.allSatisfy { node in
      !context.peers[node].isAlive || peers[node].record?.isEligible == false
    }
  }

  /// The higher-ranked nodes to wait for. A node that came up after the hook started is left out: it has heard this
  /// node's claim and lets it finish.
  private func contenders(among better: [Contender], _ known: [Contender], isFirstLook: Bool) -> [Contender] {
    guard promotion.permits.hook != nil, !isFirstLook else { return better }
    return better.filter { one in known.contains { $0.node == one.node && $0.rank != nil } }
  }

  func takeoverReason(_ context: Context) -> Reason {
    guard let former = handovers.lastMaster else { return .noMaster }
    let name = context.names[former]
    guard context.peers[former].isAlive else {
      return context.peers[former].death.map { Reason(death: $0, of: name) } ?? .noMaster
    }
    if peers[former].hasRestarted { return .masterRestarted(node: name) }
    // Without a report it is heard again, and may not know the group any more.
    return peers[former].record == nil ? .noMaster : .masterReleased(node: name)
  }

}
