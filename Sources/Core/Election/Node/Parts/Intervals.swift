// Nodes can have different heartbeat intervals, because files differ while an operator edits them, and peers learn of a
// reload only later. The values here are announced intervals, which a longer timeout makes longer than the actual time
// between heartbeats. A node that waits for a peer's lease to expire assumes the longest interval that the peer may
// have announced.

import Base
import Settings

/// This node's heartbeat interval, and the longest one that it must allow for on any node.
struct Intervals: Hashable, Codable, Sendable {
  var own: OwnInterval
  var adaptive = AdaptiveTimeout()
  /// The longer interval that the agent's previous run saved, if there was one.
  private(set) var former: Former?
  /// The interval that the state file is to have for the agent's next run.
  private var kept: Duration?
  /// The interval that the agent's next run will allow for, whichever of the unfinished writes reach the disk. At first
  /// that is the configured one.
  private(set) var saved: Duration
  private var unfinishedWrites: Int = 0

  /// The peers' longest heartbeat interval as saved by the agent's previous run, and how long it must be allowed for.
  struct Former: Hashable, Codable, Sendable {
    let interval: Duration
    /// Until when a master that used this interval, and died before this agent heard it, may still answer for its VIPs.
    let until: Instant

    /// Returns when such a master's lease ends. Each heartbeat renews it, including one that is not admitted yet. Those
    /// may be replays, so they add two detection times at most.
    func leaseEnds(renewedAt attempt: Instant?) -> Instant {
      guard let attempt else { return until }
      let detectionTime: Duration = Timing(interval: interval).detectionTime()
      return max(until, min(attempt + detectionTime, until + detectionTime * 2))
    }
  }

  init(_ interval: Duration, kept: Duration?) { (own, self.kept, saved) = (OwnInterval(interval), kept, interval) }

  /// Resets the intervals at startup, and allows for a longer interval if the agent's previous run saved one.
  mutating func start(_ interval: Duration, at now: Instant) {
    own = OwnInterval(interval)
    adaptive.excuseStalls(after: now)
    // The interval is written anew, because a write of the previous run may still replace the file that was read.
    guard let kept = kept.take(), kept > interval, ClusterSettings.intervalRange.contains(kept) else { return }
    former = Former(interval: kept, until: now + Timing(interval: kept).detectionTime())
  }

  /// Notes the interval that the state file is to have, and returns whether that needs a write.
  mutating func keep(_ interval: Duration) -> Bool {
    guard exchange(&kept, with: interval) != interval else { return false }
    saved = min(saved, interval)
    unfinishedWrites += 1
    return true
  }

  mutating func noteFinishedWrite() {
    unfinishedWrites -= 1
    if unfinishedWrites == 0, let kept { saved = kept }
  }
}
