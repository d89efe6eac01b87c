// A VIP is held under a lease: this node may answer for it only while it keeps sending heartbeats, and the kernel
// enforces that (Docs/Design/Fencing.md).
//
// All groups share one node lease. It begins when the node takes its first group, and is renewed after each heartbeat
// has been sent. Its end is counted from the node's decision and not from when the kernel processes it, so a delay in
// between only shortens the lease. Groups that need a majority are under a quorum lease as well (Node+Majority.swift).

import Base
import Settings

/// This node's right to answer for the addresses that it holds.
package struct Lease: Hashable, Codable, Sendable {
  private var deadlines = PerLease<Instant?>(nil)
  /// Whether the lease is installed in the kernel, because the node holds a group or is about to.
  package private(set) var isRunning = false
  /// When the last round of refreshing the VIPs' lifetimes began.
  private var refreshedAt: Instant?
  /// How many VIPs the current round has refreshed; nil when the round is complete.
  private var refreshed: Int?

  /// The end of the node lease on the node's clock; nil before the first heartbeat. It advances even while no group is
  /// held, so reaching it always means that the agent was late.
  package var ends: Instant? { deadlines.node }
  /// Until when a majority lets the node answer for the groups that need one; nil while it has none of those.
  package var quorumEnds: Instant? { deadlines.quorum }
  /// The end of the node lease while it is running; nil otherwise.
  var runningEnd: Instant? { isRunning ? ends : nil }

  /// Starts the node lease. The peers count from the last heartbeat that was sent to all of them, so the lease keeps
  /// the end that this heartbeat set.
  mutating func begin(at now: Instant, _ timing: Timing) {
    isRunning = true
    refreshedAt = now
    if ends == nil { renew(.node, until: now + timing.heldLease) }
  }

  mutating func renew(_ kind: LeaseKind, until end: Instant) { deadlines[kind] = end }

  /// Ends the node lease or the quorum lease, once no group needs it.
  mutating func end(_ kind: LeaseKind) {
    switch kind {
    case .node: (isRunning, refreshedAt, refreshed) = (false, nil, nil)
    case .quorum: deadlines.quorum = nil
    }
  }

  /// Whether the VIPs' kernel lifetimes are due to be refreshed.
  func isRefreshDue(at now: Instant, every interval: Duration) -> Bool {
    guard isRunning, let last = refreshedAt else { return false }
    return refreshed != nil || now - last >= interval
  }

  /// Returns the indices of the held VIPs whose lifetimes to refresh next. Only a few are refreshed per heartbeat,
  /// since thousands at once would delay other requests to the kernel.
  mutating func takeRefresh(of count: Int, atOnce most: Int, at now: Instant) -> Range<Int> {
    if refreshed == nil { refreshedAt = now }
    // Some VIPs may have been released since the previous batch, so the index is clamped.
    let start = min(refreshed ?? 0, count)
    let end = min(start + most, count)
    refreshed = end < count ? end : nil
    return start..<end
  }
}
