// Manages the quorum lease. When it expires, the gate closes for groups that need a majority, even if the node lease is
// still valid. Sending heartbeats renews the node lease, and the voters' answers renew the quorum lease. Voters answer
// every heartbeat of a master at once, and a heartbeat that no majority has answered is repeated, so that a lost
// datagram does not cost the lease.

import Base
import Heartbeats
import Settings

extension Node {
  /// The node-wide facts that groups need for voting; nil if the cluster has no quorum and at most two nodes.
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

  /// Saves the list of voters for the agent's next run once all nodes agree on it.
  mutating func agreeOnVoters(_ turn: inout Turn) {
    guard quorumState.agree(sessions, settingsIndex) == .changed else { return }
    turn.outbox.effects.append(.keepVoters(settingsIndex.members.names.sorted()))
    updateAll(&turn)
  }

  // MARK: The quorum lease

  /// Begins, renews or ends the quorum lease according to the voters' answers.
  mutating func reviewQuorumLease(_ turn: inout Turn) {
    reviewActivations(&turn)
    guard counters.contains(.needsQuorumLease) else { return lease.end(.quorum) }
    let isNew = lease.quorumEnds == nil
    // Until all voters know that a group needs their votes, the quorum lease simply follows the node lease.
    let end =
      counters.contains(.needsGrants) ? grantedUntil(at: turn.now).map { min($0, lease.ends ?? $0) } : lease.ends
    guard let end = end ?? (isNew ? turn.now : nil), lease.quorumEnds.map({ $0 < end }) ?? true else { return }
    lease.renew(.quorum, until: end)
    if isNew || end >= quorumState.sentAt + voteLease.heldLease { quorumState.askAt = nil }
    turn.outbox.effects.append(isNew ? .beginLease(.quorum, until: end) : .renewLease(.quorum, until: end))
  }

  /// Returns the earliest end of the majority's grants over all held groups that need one; nil if any lacks a majority.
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

  /// Returns until when a majority, with or without the arbiter, grants a group to this node; nil if no majority does.
  private func grantedUntil(_ support: Support, _ hearers: [Hearer]) -> Instant? {
    [grantedByNodes(support, hearers), arbitratedUntil(support, hearers)].compactMap(\.self).max()
  }

  /// Returns until when high-latency voters grant a group, if they answer early enough to do without the arbiter. The
  /// arbiter's vote can be returned only while the quorum lease does not depend on it, and a lease that the arbiter
  /// renewed at each heartbeat would always be ahead of those voters' answers.
  private func grantedByDistantNodes(_ support: Support, _ hearers: [Hearer], at now: Instant) -> Instant? {
    guard support.arbiterLease != nil, let end = grantedByNodes(support, hearers) else { return nil }
    let voteTiming: VoteTiming = voteTiming
    return voteTiming.isDistant && end - now > voteTiming.arbiterReserve ? end : nil
  }

  /// Returns until when a majority of nodes, without the arbiter, grants the group to this node; nil if none does.
  func grantedByNodes(_ group: Group) -> Instant? { grantedByNodes(group.support(of: settings.here), hearers) }

  /// Returns the end of a majority's grant, counted from the oldest heartbeat acknowledgement that the majority needs.
  private func grantedByNodes(_ support: Support, _ hearers: [Hearer], needed: Int? = nil) -> Instant? {
    var missing = (needed ?? settings.majority) - (support.nodes.contains(settings.here) ? 1 : 0)
    for hearer in hearers where support.nodes.contains(hearer.node) {
      missing -= 1
      if missing == 0 { return hearer.voteEnds }
    }
    return nil
  }

  /// Returns until when the arbiter and at least one node grant a group to this node; nil if they do not.
  private func arbitratedUntil(_ support: Support, _ hearers: [Hearer]) -> Instant? {
    guard let end = support.arbitratedUntil(quorumState.arbiter.lease) else { return nil }
    guard arbiterDispute == nil else {
      return grantedByNodes(support, hearers, needed: settings.nodes.count).map { min($0, end) }
    }
    if support.nodes.contains(settings.here) { return end }
    // A node that has just started may not vote, even for itself, so it needs a peer's vote beside the arbiter's.
    let other = hearers.first { support.nodes.contains($0.node) }
    return other.map { min($0.voteEnds, end) }
  }

  private typealias Hearer = (node: Int, voteEnds: Instant)

  /// The voting peers, each with the end of its last vote, latest first.
  private var hearers: [Hearer] {
    let lease: Timing = voteLease
    return sessions.compactMap { session in voteEnds(of: session, under: lease).map { (session.node, $0) } }
      .sorted { $0.voteEnds > $1.voteEnds }
  }

  /// The time spans of a vote. After a crash, a voter abstains only for the timeout that it has saved. That limits all
  /// votes, or the others would extend the quorum lease beyond this voter's, which then could not elect another group.
  private var voteLease: Timing {
    let saved: Duration? = sessions.lazy.compactMap { $0.isAlive ? $0.report?.savedInterval : nil }.min()
    return Timing(interval: min(saved ?? leaseTiming.interval, leaseTiming.interval))
  }

  /// Returns when a peer's vote ends, counted from the sending of the last heartbeat that it acknowledged as a voter.
  private func voteEnds(of session: PeerSession, under lease: Timing) -> Instant? {
    // A dead voter no longer limits the others' votes, but its own last one must not grow.
    let limit = Timing(interval: min(session.report?.savedInterval ?? lease.interval, lease.interval))
    return session.heardUs.map { $0 + limit.heldLease }
  }

  /// Updates, for each quorum group, whether all voters know that the group needs their votes.
  private mutating func reviewActivations(_ turn: inout Turn) {
    guard counters.contains(.isUnsettled) else { return }
    let hearers = hearers
    let context: Context = context(at: turn.now)
    for index in groups.indices where groups[index].settings.safety == .quorum {
      guard let new = groups[index].nextActivation else { continue }
      // A serving master needs a majority's grant before the quorum is enforced, so that it continues without a gap.
      let isServing = groups[index].needsLease && !groups[index].needsMajority
      if isServing, grantedUntil(groups[index].support(of: settings.here), hearers).map({ $0 <= turn.now }) ?? true {
        if settings.majority > settings.nodes.count { claimArbiter(for: index, context, &turn) }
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
    quorumState.lostAt = turn.now
    let reason = noMajority(at: turn.now)
    updateAll(&turn) { group, pass in
      // A BGP announcement of any group may have been skipped with the effects that needed the lease, so all are
      // resent.
      group.delivery.outdateRoutes()
      if group.needsLease, group.settings.safety == .quorum {
        group.stepDown(because: reason, &pass)
      }
    }
  }

  /// Releases the groups that have lost their majority, just before they would make the shared quorum lease expire for
  /// the other groups too. A group can lose its majority alone if the voters' configurations lack it.
  private mutating func dropUnsupported(_ turn: inout Turn) {
    guard let end = lease.quorumEnds, end - turn.now <= max(retryPause * 2, voteLease.heldLease / 8) else { return }
    let (supports, hearers) = (counters.tally.supports, hearers)
    let ending = supports.filter { grantedUntil($0, hearers) ?? end <= end }
    guard ending.count < supports.count else { return }
    for index in groups.indices {
      guard let support = counters.tally[index].support, ending.contains(support) else { continue }
      let reason = noMajority(at: end, support)
      update([index], &turn) { $0.stepDown(because: reason, &$1) }
    }
  }

  /// Returns the reason for stepping down without a majority, naming the voters whose recent votes are missing.
  ///
  /// - Parameter support: The group's votes, if the reason concerns one group.
  func noMajority(at now: Instant, _ support: Support? = nil) -> Reason {
    let missing = sessions.filter {
      voteEnds(of: $0, under: voteLease) ?? now <= now || support?.nodes.contains($0.node) == false
    }
    let names = (missing.map(\.node) + (quorumState.hasOtherVoters(settingsIndex.members) ? [settings.here] : [])).map {
      settingsIndex.members.names[$0]
    }
    let arbiter = settings.arbiter == nil ? [] : ["the arbiter"]
    // If the remaining voters form a majority, this host was merely late in handling their answers. No voter is named
    // then, so that a witness that was never asked is not blamed.
    let isDenied = settings.nodes.count - names.count < settings.majority
    return .noMajority(missing: isDenied ? names + arbiter : [], of: settings.nodes.count + arbiter.count)
  }

  // MARK: Asking

  /// After a regular heartbeat, schedules a retry in case votes are missing, and moves the next heartbeat early enough
  /// for high-latency voters.
  mutating func expectAnswers(_ turn: inout Turn) {
    guard counters.contains(.needsGrants) else { return quorumState.askAt = nil }
    spareArbiter(&turn)
    quorumState.sentAt = turn.now
    // A pending retry keeps its time, or heartbeats in quick succession would postpone it for ever.
    quorumState.askAt = quorumState.askAt ?? turn.now + retryPause
    let latest: Instant = turn.now + voteTiming.pace
    schedule.next = min(schedule.next ?? latest, latest)
  }

  /// When the retry is due and votes are still needed, challenges the voters that have not answered the last heartbeat.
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

  /// The time until an unanswered vote request is repeated.
  private var retryPause: Duration { min(askingPause, voteTiming.longestPause) }

  /// How long to wait for a peer's answer before the request counts as lost.
  var askingPause: Duration {
    max(timing.challengeSpacing, (sessions.map(\.worstRoundTrip).max() ?? .zero) * 2)
  }

  var voteTiming: VoteTiming {
    // The latency is capped so that a hopelessly slow arbiter is not asked ever earlier: holding its vote delays a
    // failover.
    let latency: Duration = min(quorumState.arbiter.latency, timing.interval)
    return VoteTiming(
      timing: voteLease,
      interval: sendingInterval,
      shortestInterval: reportingTime * 4,
      roundTrip: sessions.reduce(.zero) { $1.isAlive ? max($0, $1.longestRoundTrip) : $0 },
      arbiterLatency: settings.arbiter?.onLoss == .keep ? latency : .zero
    )
  }
}
