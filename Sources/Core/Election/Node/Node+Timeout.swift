// The timeout in force: the configured one, or a longer one after stalls. Only the lease follows it. A node's other
// waits stay short, so a noisy standby takes over as fast as a calm one.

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

  /// Whether the lease waits for the peers to hear of a longer timeout.
  var awaitsEchoes: Bool { targetInterval > schedule.intervals.own.leased }

  private var targetInterval: Duration {
    let configured: Duration = settings.timing.interval
    guard let demand = schedule.intervals.adaptive.demand else { return configured }
    let timeout: Duration = min(demand.timeout, settingsIndex.longestTimeout)
    let wanted: Duration = Timing(interval: configured, timeout: timeout).interval
    // An absent node would not know how long to wait when it returns.
    return sessions.allSatisfy(\.isTwoWay) ? wanted : max(configured, min(wanted, schedule.intervals.own.leased))
  }

  mutating func note(_ stall: Stall) {
    guard !health.isDrilled(at: stall.end - stall.length), !health.isDrilled(at: stall.end) else { return }
    schedule.intervals.adaptive.note(stall, interval: settings.interval)
  }

  /// Takes the end of a peer's silence. This node cannot tell whose fault that was.
  ///
  /// - Parameter wasDead: Whether the peer had been given up.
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

  /// The longest interval by which this node, or one whose lease may still run, is known to live.
  func longestInterval(at now: Instant) -> Duration {
    var longest = schedule.intervals.own.announced
    if let former = schedule.intervals.former, now < former.until { longest = max(longest, former.interval) }
    for session in sessions where session.isAlive { longest = max(longest, session.timing.interval) }
    return longest
  }

  /// Keeps that interval for the next incarnation when it has changed: a peer may die unheard while this agent is away.
  mutating func keepInterval(_ turn: inout Turn) {
    let longest = longestInterval(at: turn.now)
    guard longest != schedule.intervals.kept else { return }
    schedule.intervals.kept = longest
    // The write is to start before the echo that lets a peer lengthen its lease.
    turn.outbox.effects.insert(.keepInterval(longest), at: 0)
  }
}
