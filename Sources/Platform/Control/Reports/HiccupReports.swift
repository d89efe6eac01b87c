// How close nodes come to a failover by being late, and how groups ride through it. Part of the same schema as StatusReport.

import Base

/// How late an agent has been.
package struct LatenessReport: Codable, Hashable, Sendable {
  /// The worst since the agent started.
  package var worstMilliseconds: Double
  /// How late a heartbeat may be before the node loses its lease.
  package var toleratedMilliseconds: Double

  package init(worst: Duration, tolerated: Duration) {
    worstMilliseconds = Double(worst.nanoseconds / 100_000) / 10
    toleratedMilliseconds = Double(tolerated.nanoseconds / 100_000) / 10
  }

  /// Whether twice as much would cost the lease.
  package var isClose: Bool { worstMilliseconds * 2 >= toleratedMilliseconds }
}

package struct RideThroughReport: Codable, Hashable, Sendable {
  /// How long a takeover is provisional.
  package var limitMilliseconds: Int64
  /// The old master, while the present takeover is provisional.
  @Nullable package var provisionalFor: String?
  /// The node that has had too many hiccups to get the group back.
  @Nullable package var barred: String?

  package init(limit: Duration, provisionalFor: String?, barred: String?) {
    limitMilliseconds = limit.nanoseconds / 1_000_000
    (self.provisionalFor, self.barred) = (provisionalFor, barred)
  }

  package var limit: Duration { .milliseconds(limitMilliseconds) }
}

/// How the provisional takeovers of a group by the reporting node have ended.
package struct RideThroughStats: Codable, Hashable, Sendable {
  package var group: String
  /// Hiccups that were ridden through.
  package var returned: UInt64
  /// Failovers.
  package var final: UInt64

  package init(group: String, returned: UInt64, final: UInt64) {
    (self.group, self.returned, self.final) = (group, returned, final)
  }
}

extension GroupReport {
  /// That the takeover is provisional, or that a node has lost the group through its hiccups.
  package var rideThroughNotes: [String] {
    guard let rideThrough else { return [] }
    if let node = rideThrough.provisionalFor {
      return [
        "the takeover is provisional: \(node) keeps its connections if it is back within \(rideThrough.limit.readable)"
      ]
    }
    guard let node = rideThrough.barred else { return [] }
    return ["failback to \(node) is held after repeated hiccups; `baton handover \(name) --to \(node)` moves it back"]
  }
}
