// The quorum lease: groups that need a majority are closed when it ends, though the node lease lives. Sending renews
// the node lease, and answers renew the quorum lease. Every heartbeat of a master is answered at once, and a heartbeat
// that a majority has not answered is repeated, so that a lost datagram does not cost the lease.

import Base

extension Node {
  /// What groups need to know to vote; nil where no node could ask for a vote.
  var quorum: QuorumContext? {
    guard settingsIndex.hasQuorum || sessions.count > 1 else { return nil }
    var answered = [Instant?](repeating: nil, count: settings.nodes.count)
    var leaseEnds = answered
    for session in sessions {
      answered[session.node] = session.heardUs
      leaseEnds[session.node] = session.lastHeard.map { $0 + session.timing.leaseRunsOut }
    }
    return QuorumContext(
      majority: settings.majority,
      isSuspended: quorumState.hasOtherVoters(settingsIndex.members),
      muteUntil: quorumState.muteUntil,
      answered: answered,
      leaseEnds: leaseEnds,
      voteTiming: voteTiming,
      quorumLeaseEnds: counters.contains(.needsGrants) ? lease.quorumEnds.map { min($0, lease.ends ?? $0) } : nil,
      arbiterVotes: arbiterVotes,
      arbiterLease: quorumState.arbiter.lease,
      hasArbiter: settings.arbiter != nil
    )
  }

  /// Keeps the voters for the next incarnation once all agree on them.
  mutating func agreeOnVoters(_ turn: inout Turn) {
    guard quorumState.agree(sessions, settingsIndex) == .changed else { return }
    turn.outbox.effects.append(.keepVoters(settingsIndex.members.names.sorted()))
    updateAll(&turn)
  }

  // MARK: The quorum lease

  /// Begins, renews or ends the quorum lease, by what has been answered.
  mutating func reviewQuorumLease(_ turn: inout Turn) {
    reviewActivations(&turn)
    guard counters.contains(.needsQuorumLease) else { return lease.end(.quorum) }
    let isNew = lease.quorumEnds == nil
    // Until all voters know that they are asked, it lasts as long as the node lease.
    let end =
      counters.contains(.needsGrants) ? grantedUntil(at: turn.now).map { min($0, lease.ends ?? $0) } : lease.ends
    guard let end = end ?? (isNew ? turn.now : nil), lease.quorumEnds.map({ $0 < end }) ?? true else { return }
    lease.renew(.quorum, until: end)
    if isNew || end >= quorumState.sentAt + leaseTiming.heldLease { quorumState.askAt = nil }
    turn.outbox.effects.append(isNew ? .beginLease(.quorum, until: end) : .renewLease(.quorum, until: end))
  }

  /// Until when a majority lets this node have all that it holds and needs one for; nil when none does.
  private func grantedUntil(at now: Instant) -> Instant? {
    let hearers = hearers
    var earliest: Instant?
    for support in counters.tally.supports {
      guard let end = grantedByDistantNodes(support, hearers, at: now) ?? grantedUntil(support, hearers) else {
        return nil
      }
      earliest = min(earliest ?? end, end)
    }
    return earliest
  }

  /// Until when a majority lets this node have a group, be it one of nodes or one with the arbiter; nil when none does.
  private func grantedUntil(_ support: Support, _ hearers: [Hearer]) -> Instant? {
    [grantedByNodes(support, hearers), arbitratedUntil(support, hearers)].compactMap(\.self).max()
  }

  /// Until when distant nodes grant a group, if they answer in time. The arbiter's vote can be returned only while the
  /// quorum lease does not rest on it, and a lease that it renewed at each heartbeat would always be ahead of their
  /// answers.
  private func grantedByDistantNodes(_ support: Support, _ hearers: [Hearer], at now: Instant) -> Instant? {
    guard support.arbiterLease != nil, let end = grantedByNodes(support, hearers) else { return nil }
    let voteTiming: VoteTiming = voteTiming
    return voteTiming.isDistant && end - now > voteTiming.arbiterReserve ? end : nil
  }

  /// Until when a majority of nodes lets this one have a group; nil when none does.
  func grantedByNodes(_ group: Group) -> Instant? { grantedByNodes(group.support(of: settings.here), hearers) }

  /// It counts from when the last voter that is needed heard this node.
  private func grantedByNodes(_ support: Support, _ hearers: [Hearer], needed: Int? = nil) -> Instant? {
    var missing = (needed ?? settings.majority) - (support.nodes.contains(settings.here) ? 1 : 0)
    for hearer in hearers where support.nodes.contains(hearer.node) {
      missing -= 1
      if missing == 0 { return hearer.heardUs + leaseTiming.heldLease }
    }
    return nil
  }

  /// Until when the arbiter and one node let this one have a group; nil when they do not.
  private func arbitratedUntil(_ support: Support, _ hearers: [Hearer]) -> Instant? {
    guard let end = support.arbitratedUntil(quorumState.arbiter.lease) else { return nil }
    guard arbiterDispute == nil else {
      return grantedByNodes(support, hearers, needed: settings.nodes.count).map { min($0, end) }
    }
    if support.nodes.contains(settings.here) { return end }
    // A node that has just started has no vote of its own.
    let other = hearers.first { support.nodes.contains($0.node) }
    return other.map { min($0.heardUs + leaseTiming.heldLease, end) }
  }

  private typealias Hearer = (node: Int, heardUs: Instant)

  /// When each voter last heard this node, the newest first.
  private var hearers: [Hearer] {
    sessions.compactMap { session in session.heardUs.map { (session.node, $0) } }.sorted { $0.heardUs > $1.heardUs }
  }

  /// Notes which groups' voters know by now that they are asked.
  private mutating func reviewActivations(_ turn: inout Turn) {
    guard counters.contains(.isUnsettled) else { return }
    let hearers = hearers
    for index in groups.indices where groups[index].settings.safety == .quorum {
      guard let new = groups[index].nextActivation else { continue }
      // A serving master must be granted the group first, so that it continues without a gap.
      let isServing = groups[index].needsLease && !groups[index].needsMajority
      if isServing, grantedUntil(groups[index].support(of: settings.here), hearers).map({ $0 <= turn.now }) ?? true {
        if settings.majority > settings.nodes.count { claimArbiter(for: index, &turn) }
        continue
      }
      update([index], &turn) { group, _ in group.voting.activation = new }
    }
  }

  /// Releases the groups that need a majority once the quorum lease is lost.
  mutating func noticeLossOfQuorumLease(_ turn: inout Turn) {
    guard counters.contains(.needsQuorumLease), let end = lease.quorumEnds, turn.now >= end else { return }
    stepDownWithoutMajority(&turn)
  }

  mutating func stepDownWithoutMajority(_ turn: inout Turn) {
    let reason = noMajority(at: turn.now)
    updateAll(&turn) { group, pass in
      // An announcement of any group may have been left out with the effects that needed the lease.
      group.delivery.outdateRoutes()
      if group.needsLease, group.settings.safety == .quorum {
        group.stepDown(because: reason, &pass)
      }
    }
  }

  /// Lets go of the groups that no majority grants any longer, just before they cost the others their quorum lease. The
  /// voters' files may not have them.
  private mutating func dropUnsupported(_ turn: inout Turn) {
    guard let end = lease.quorumEnds, end - turn.now <= max(retryPause * 2, leaseTiming.heldLease / 8) else { return }
    let (supports, hearers) = (counters.tally.supports, hearers)
    let ending = supports.filter { grantedUntil($0, hearers) ?? end <= end }
    guard ending.count < supports.count else { return }
    for index in groups.indices {
      guard let support = counters.tally[index].support, ending.contains(support) else { continue }
      let reason = noMajority(at: end, support)
      update([index], &turn) { $0.stepDown(because: reason, &$1) }
    }
  }

  /// Why this node may not serve: the voters whose recent votes it lacks.
  ///
  /// - Parameter support: The group's votes, if the reason concerns one group.
  func noMajority(at now: Instant, _ support: Support? = nil) -> Reason {
    let missing = sessions.filter {
      ($0.heardUs ?? .init(nanoseconds: 0)) + leaseTiming.heldLease <= now || support?.nodes.contains($0.node) == false
    }
    let names = (missing.map(\.node) + (quorumState.hasOtherVoters(settingsIndex.members) ? [settings.here] : [])).map {
      settingsIndex.members.names[$0]
    }
    let arbiter = settings.arbiter == nil ? [] : ["the arbiter"]
    // Where the rest is a majority, this host was late with their answers. A witness that was not asked is not to blame
    // for that.
    let isDenied = settings.nodes.count - names.count < settings.majority
    return .noMajority(missing: isDenied ? names + arbiter : [], of: settings.nodes.count + arbiter.count)
  }

  // MARK: Asking

  /// A regular heartbeat has been sent: it is to be answered, and followed by the next in time for distant voters.
  mutating func expectAnswers(_ turn: inout Turn) {
    guard counters.contains(.needsGrants) else { return quorumState.askAt = nil }
    spareArbiter(&turn)
    quorumState.sentAt = turn.now
    // Heartbeats that follow each other within the pause must not put a repetition off for ever.
    quorumState.askAt = quorumState.askAt ?? turn.now + retryPause
    let latest: Instant = turn.now + voteTiming.pace
    schedule.next = min(schedule.next ?? latest, latest)
  }

  /// Asks those again that have not answered, while that matters.
  mutating func askVoters(_ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    guard let next = quorumState.askAt, turn.now >= next else { return }
    guard counters.contains(.needsGrants) else { return quorumState.askAt = nil }
    quorumState.askAt = turn.now + retryPause
    callArbiter(&turn)
    dropUnsupported(&turn)
    for index in sessions.indices where (sessions[index].heardUs ?? .init(nanoseconds: 0)) < quorumState.sentAt {
      for path in sessions[index].paths.indices {
        send([], to: index, path: path, challenge: generator.nonce(), &turn)
      }
    }
  }

  /// The time until an unanswered question is repeated.
  private var retryPause: Duration { min(askingPause, voteTiming.longestPause) }

  /// How long an answer may take before its question counts as lost.
  var askingPause: Duration {
    max(timing.challengeSpacing, (sessions.map(\.worstRoundTrip).max() ?? .zero) * 2)
  }

  var voteTiming: VoteTiming {
    // An arbiter that is too slow in any case is not asked ever earlier: holding its vote delays a failover.
    let latency: Duration = min(quorumState.arbiter.latency, timing.interval)
    return VoteTiming(
      timing: leaseTiming,
      interval: sendingInterval,
      shortestInterval: reportingTime * 4,
      roundTrip: sessions.reduce(.zero) { $1.isAlive ? max($0, $1.longestRoundTrip) : $0 },
      arbiterLatency: settings.arbiter?.onLoss == .keep ? latency : .zero
    )
  }
}
