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

  /// Records a peer's silence, which has just ended, as a stall. This node cannot tell which side caused the silence.
  ///
  /// - Parameter wasDead: Whether the peer had been declared dead.
  mutating func noteSilence(of index: Int, since lastHeard: Instant, wasDead: Bool, at now: Instant) {
    // One lost heartbeat is no stall, and a peer with another configuration may send less often.
    let hasMissedTwo: Bool = now - lastHeard > settings.interval * 5 / 2 && sendsAsOften(sessions[index])
    guard wasDead || hasMissedTwo, !sessions[index].isOnDemand else { return }
    let peer: String = settingsIndex.members.names[sessions[index].node]
    note(Stall(.silence(node: peer), length: now - lastHeard - settings.interval, end: now))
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

  /// Returns the longest heartbeat interval announced by this node or by any node whose lease may still be running.
  func longestInterval(at now: Instant) -> Duration {
    var longest = schedule.intervals.own.announced
    if let former = schedule.intervals.former, now < former.until { longest = max(longest, former.interval) }
    for session in sessions where session.isAlive { longest = max(longest, session.timing.interval) }
    return longest
  }

  /// Saves the cluster's longest heartbeat interval to the state file when it changes. After a restart, the agent needs
  /// it to wait out the lease of a peer that died in the meantime.
  mutating func keepInterval(_ turn: inout Turn) {
    let longest = longestInterval(at: turn.now)
    guard longest != schedule.intervals.kept else { return }
    schedule.intervals.kept = longest
    // The effect goes first, so that the write starts before the acknowledgement that lets a peer lengthen its lease.
    turn.outbox.effects.insert(.keepInterval(longest), at: 0)
  }
}
