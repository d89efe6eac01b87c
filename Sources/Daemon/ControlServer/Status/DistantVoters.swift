// Warns of voters whose answers take so long that a master cannot rely on them.

import Base
import Election
import Settings

extension Snapshot {
  /// The voters of a group that are more than an interval away, each with the setting that makes room for it.
  func distantVoters(of group: GroupStatus) -> [String] {
    // A master that always holds the arbiter's vote waits for no answer within a heartbeat's lease.
    guard group.votes != nil, settings.arbiter?.onLoss != .drop else { return [] }
    let limit: Duration = settings.timing.interval
    var warnings: [String] = node.sessions.compactMap { session in
      guard session.isAlive, let roundTrip = session.usualRoundTrip, roundTrip > limit else { return nil }
      return "the round trip to \(settings.nodes[session.node].name) is \(roundTrip.readable); above \(limit.readable) "
        + "its vote can come too late, which takes the VIPs down: \(remedy(for: roundTrip))"
    }
    if arbiter?.fault == nil, let latency = arbiter?.latency, latency > limit {
      warnings.append(
        "the arbiter takes \(latency.readable) to answer; above \(limit.readable) a node failure can briefly take the VIPs "
          + "down: reduce its latency, or \(remedy(for: latency))"
      )
    }
    return warnings
  }

  private func remedy(for roundTrip: Duration) -> String {
    // A fifth more, in steps of 10 ms, so that the advice holds when the round trip varies.
    let rounded: (Duration) -> String = { "\(($0.scaled(by: 1.2).nanoseconds / 10_000_000 + 1) * 10)ms" }
    let timeout: String = "set `heartbeat.timeout` to \(rounded(Timing(interval: roundTrip).lease))"
    let interval: String = settings.timeout == nil ? " or `heartbeat.interval` to \(rounded(roundTrip))" : ""
    return "\(timeout)\(interval) on all nodes"
  }
}
