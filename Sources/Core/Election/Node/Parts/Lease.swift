// A virtual address is a lease, not a setting: this node may answer for what it holds only while it keeps saying so,
// and the kernel enforces it (Docs/Design/Fencing.md).
//
// The node lease is one for all groups. It begins when the node takes its first group and is renewed with each
// heartbeat, as soon as that has been sent. Its end is counted from the moment at which the node decided, never from
// the one at which the kernel got to hear of it: whatever comes in between only makes it shorter. Groups that need a
// majority are under a quorum lease as well (Node+Majority.swift).

import Base
import Settings

/// This node's right to answer for the addresses that it holds.
package struct Lease: Hashable, Codable, Sendable {
  private var deadlines = PerLease<Instant?>(nil)
  /// Whether the kernel knows of it, because something is held or about to be.
  package private(set) var isRunning = false
  /// Since when the addresses have had their lifetimes.
  private var refreshedAt: Instant?
  /// How many of them have got a new one since then; nil when all have.
  private var refreshed: Int?

  /// Until when the node may answer, by its own clock; nil before it first spoke. Goes on while nothing is held: a node
  /// that reaches it was late, whatever it holds.
  package var ends: Instant? { deadlines.node }
  /// Until when a majority lets the node answer for the groups that need one; nil while it has none of those.
  package var quorumEnds: Instant? { deadlines.quorum }
  /// When it ends while something is held; nil otherwise.
  var runningEnd: Instant? { isRunning ? ends : nil }

  /// Starts anew, with nothing held yet. The peers count from the last heartbeat that all of them were sent, so it ends
  /// no later than if it had begun with that.
  mutating func begin(at now: Instant, _ timing: Timing) {
    isRunning = true
    refreshedAt = now
    if ends == nil { renew(.node, until: now + timing.heldLease) }
  }

  mutating func renew(_ kind: LeaseKind, until end: Instant) { deadlines[kind] = end }

  /// Nothing is held under a lease any more.
  mutating func end(_ kind: LeaseKind) {
    switch kind {
    case .node: (isRunning, refreshedAt, refreshed) = (false, nil, nil)
    case .quorum: deadlines.quorum = nil
    }
  }

  /// Whether addresses' lifetimes are to be made longer now.
  func isRefreshDue(at now: Instant, every interval: Duration) -> Bool {
    guard isRunning, let last = refreshedAt else { return false }
    return refreshed != nil || now - last >= interval
  }

  /// The addresses whose turn it is, by their positions among all that are held. A few with each heartbeat, since
  /// thousands at once would hold up what else the kernel is asked for.
  mutating func takeRefresh(of count: Int, atOnce most: Int, at now: Instant) -> Range<Int> {
    if refreshed == nil { refreshedAt = now }
    // Some may have been let go since the last time.
    let start = min(refreshed ?? 0, count)
    let end = min(start + most, count)
    refreshed = end < count ? end : nil
    return start..<end
  }
}
