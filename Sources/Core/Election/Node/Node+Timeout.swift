// Manages the effective timeout, which is the configured one or, after stalls, a longer one. Only the lease grows with
// it. A node's other waits stay short, so a standby that often stalls takes over as fast as any other.

import Base
import Heartbeats
import Settings

extension Node {
  /// The time spans of this node's lease.
  package var leaseTiming: Timing { Timing(interval: schedule.intervals.own.leased) }

  package var timeout: TimeoutStatus {
    let isAdapted: Bool = schedule.intervals.own.leased > settings.timing.interval
    return TimeoutStatus(
      leaseTiming.lease,
      shortest: settings.timing.lease,
      cause: isAdapted ? schedule.intervals.adaptive.demand?.cause : nil
    )
  }

  /// Whether a longer lease is waiting for the peers to acknowledge the longer timeout.
  var awaitsEchoes: Bool { targetInterval > schedule.intervals.own.leased }

  private var targetInterval: Duration {
    let configured: Duration = settings.timing.interval
    guard let demand = schedule.intervals.adaptive.demand else { return configured }
    let timeout: Duration = min(demand.timeout, settingsIndex.longestTimeout)
    let wanted: Duration = Timing(interval: configured, timeout: timeout).interval
    // The timeout grows only while all peers are in contact, because an absent peer would not learn how long to wait.
    return sessions.allSatisfy(\.isTwoWay) ? wanted : max(configured, min(wanted, schedule.intervals.own.leased))
  }

  mutating func note(_ stall: Stall) {
    guard !health.isDrilled(at: stall.end - stall.length), !health.isDrilled(at: stall.end) else { return }
    schedule.intervals.adaptive.note(stall, interval: settings.interval)
  }

  /// The time and the heartbeats that passed between two heartbeats of a peer.
  struct Gap {
    let start: Instant
    let lost: Int
    /// Whether the peer had been declared dead.
    let wasDead: Bool
  }

  mutating func noteLinkLoss(at now: Instant) {
    let isMaster: Bool = groups.contains(where: \.isMaster)
    for index in sessions.indices {
      sessions[index].linkLoss = LinkLoss(at: now, wasMaster: isMaster || sessions[index].linkLoss?.wasMaster == true)
    }
  }

  /// Records the stall that a peer's newest heartbeat shows, if a longer timeout on this node would help against it.
  mutating func noteContact(_ heartbeat: Heartbeat, from index: Int, after gap: Gap, at now: Instant) {
    let loss: LinkLoss? = sessions[index].linkLoss
    if let loss, let echoed = sessions[index].echoed, echoed > loss.time { sessions[index].linkLoss = nil }
    // This host's own stall is measured directly, and would otherwise be blamed on the network.
    guard !health.hasBacklog(at: now), health.standstill == nil, heartbeat.receiverBootID == bootID else {
      return sessions[index].contact.reset()
    }
    if let delay = voteDelay(of: sessions[index]), lacksMajority(without: index, at: now) {
      noteStall(of: delay, with: index, at: now)
    }
    guard !sessions[index].isOnDemand else { return }
    // A node without a link takes no group from this one, so only its vote can matter.
    if loss?.wasMaster == false || heartbeat.flags.contains(.wasOffline) && !neededVote(of: index, in: gap, at: now) {
      return sessions[index].contact.reset()
    }
    let interval: Duration = settings.interval
    let evidence: ContactWatch.Evidence = sessions[index].contact.note(heartbeat, lost: gap.lost, interval: interval)
    if let unheard = evidence.unheard { noteStall(of: unheard - interval, with: index, at: now) }
    let silence: Duration = now - gap.start
    // A peer with another configuration may send less often.
    guard gap.wasDead || ContactWatch.missesTwo(silence, interval: interval) && sendsAsOften(sessions[index]) else {
      return
    }
    // A peer that sent nothing has stalled by itself, which matters here only if its vote does.
    guard evidence.sentInVain * 2 > silence || neededVote(of: index, in: gap, at: now) else { return }
    noteStall(of: silence - interval, with: index, at: now)
  }

  private func neededVote(of index: Int, in gap: Gap, at now: Instant) -> Bool {
    let hasCostMajority: Bool = quorumState.lostAt.map { $0 > gap.start } ?? false
    return hasCostMajority || lacksMajority(without: index, at: now)
  }

  private mutating func noteStall(of length: Duration, with index: Int, at now: Instant) {
    note(Stall(.silence(node: settingsIndex.members.names[sessions[index].node]), length: length, end: now))
  }

  /// Returns the round trip to a voter if it is too long for an election under the configured timeout.
  private func voteDelay(of session: PeerSession) -> Duration? {
    guard settingsIndex.hasQuorum, let roundTrip = session.usualRoundTrip else { return nil }
    return isLate(roundTrip) ? roundTrip : nil
  }

  private func isLate(_ answer: Duration) -> Bool { answer * 4 > settings.timing.lease * 3 }

  /// Whether this node needs a peer's vote, because too few of the other voters answer in time.
  private func lacksMajority(without index: Int, at now: Instant) -> Bool {
    guard settingsIndex.hasQuorum else { return false }
    let others: Int = sessions.indices.count { other in
      other != index && sessions[other].isTwoWay && voteDelay(of: sessions[other]) == nil
    }
    let hasArbiter: Bool =
      quorumState.arbiter.lease.map { now < $0.ends && !isLate(quorumState.arbiter.latency) } ?? false
    return 1 + others + (hasArbiter ? arbiterVotes : 0) < settings.majority
  }

  func sendsAsOften(_ session: PeerSession) -> Bool { session.report?.fingerprint == settingsIndex.fingerprint }

  mutating func reviewTimeout(_ turn: inout Turn) {
    schedule.intervals.adaptive.expire(at: turn.now)
    let (former, target): (OwnInterval, Duration) = (schedule.intervals.own, targetInterval)
    guard former.leased != target || former.announced != target else { return }
    let lifetime: AddressLifetime = addressLifetime
    let echoes: [Instant] = sessions.compactMap { $0.isTwoWay ? $0.echoed : nil }
    let now: Instant = schedule.stamp(at: turn.now)
    schedule.intervals.own.follow(
      target,
      configured: settings.timing.interval,
      acknowledged: echoes.count == sessions.count ? echoes.min() ?? now : nil,
      at: now
    )
    let own: OwnInterval = schedule.intervals.own
    if own.announced > former.announced || own.leased > former.leased, !schedule.isMute {
      schedule.next = schedule.next.map { min($0, turn.now + .milliseconds(1)) }
    }
    guard own.leased != former.leased else { return }
    turn.outbox.effects.append(.retimeGate(leaseTiming))
    refreshAddresses(given: lifetime, &turn)
    turn.outbox.journal(.timeoutChanged(timeout))
  }

  /// When the lease ends that a peer may hold under the longer interval that the agent's previous run saved.
  var formerLeaseEnds: Instant? {
    schedule.intervals.former?.leaseEnds(renewedAt: sessions.compactMap(\.lastUnadmitted).max())
  }

  /// Returns the longest heartbeat interval announced by this node or by any node whose lease may still be running.
  func longestInterval(at now: Instant) -> Duration {
    var longest = schedule.intervals.own.announced
    if let former = schedule.intervals.former, let ends = formerLeaseEnds, now < ends {
      longest = max(longest, former.interval)
    }
    for session in sessions where session.isAlive { longest = max(longest, session.timing.interval) }
    return longest
  }

  /// Saves the cluster's longest heartbeat interval to the state file when it changes. After a restart, the agent needs
  /// it to wait out the lease of a peer that died in the meantime.
  mutating func keepInterval(_ turn: inout Turn) {
    let longest = longestInterval(at: turn.now)
    guard schedule.intervals.keep(longest) else { return }
    // The effect goes first, so that the write starts before the acknowledgement that lets a peer lengthen its lease.
    turn.outbox.effects.insert(.keepInterval(longest), at: 0)
  }

  /// Tells the peers at once that this node's votes count for longer, since a witness's next heartbeat may be far off.
  mutating func noteKeptInterval(_ turn: inout Turn) {
    let former: Duration = schedule.intervals.saved
    schedule.intervals.noteFinishedWrite()
    guard schedule.intervals.saved > former, settingsIndex.hasQuorum else { return }
    for session in sessions where session.isAlive && session.timing.interval > former {
      sendEmpty(to: session.node, &turn)
    }
  }
}
