// When a node sends heartbeats: at every interval, and early after a change, since any one datagram may get lost.

import Base

struct HeartbeatSchedule: Hashable, Codable, Sendable {
  /// When the next heartbeat is due; nil before the start.
  var next: Instant?
  /// Whether the node must not send yet, because the agent's previous run may have left VIPs on the host.
  var isMute = false
  /// Until when heartbeats come faster, so that a starting node is heard in spite of loss.
  var fastUntil: Instant?
  /// How many of the next heartbeats come early, to repeat a change that was just sent.
  var repeats = 0
  /// The timestamp of the last heartbeat that carried group records.
  private var reportedAt = Instant(nanoseconds: 0)
  /// Whether a group has changed since the last heartbeat that carried group records.
  var isOutdated = false
  /// The heartbeat intervals that this node announces and must allow for on its peers.
  var intervals: Intervals

  init(_ interval: Duration, kept: Duration?) { intervals = Intervals(interval, kept: kept) }

  /// Advances the timestamp before group records are sent. Records sent after a change get a later timestamp than those
  /// before it, even in the same turn, because a peer has no other way to order heartbeats from different paths.
  mutating func report(at now: Instant) {
    reportedAt = max(now, isOutdated ? reportedAt + .nanoseconds(1) : reportedAt)
    isOutdated = false
  }

  /// Returns the timestamp for an outgoing heartbeat, which is never earlier than that of the last group records.
  func stamp(at now: Instant) -> Instant { max(now, reportedAt) }

  mutating func start(listeningFor span: Duration, at now: Instant) {
    isMute = true
    next = now + span
    fastUntil = now + span * 3
  }
}
