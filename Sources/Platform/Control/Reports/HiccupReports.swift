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

/// How long the reporting node may be silent before its groups move.
package struct TimeoutReport: Codable, Hashable, Sendable {
  /// The kinds of stall that lengthen a timeout.
  package enum CauseKind: String, LenientWord, CaseIterable {
    case late, paused, silence, unknown

    package static var standIn: CauseKind { .unknown }
  }

  /// The timeout in force.
  package var milliseconds: Int64
  /// The configured one, or 1.75 intervals.
  package var shortestMilliseconds: Int64
  /// The stall that has lengthened it, in words. This and the next two are nil unless one has.
  @Nullable package var cause: String? = nil
  @Nullable package var causeKind: CauseKind? = nil
  /// When that stall stops counting.
  @Nullable package var until: Timestamp? = nil

  package init(_ length: Duration, shortest: Duration) {
    (milliseconds, shortestMilliseconds) = (Self.rounded(length), Self.rounded(shortest))
  }

  /// A timeout travels as an interval, so it may be a microsecond off.
  package static func rounded(_ timeout: Duration) -> Int64 { (timeout.nanoseconds + 500_000) / 1_000_000 }
}

package struct RideThroughReport: Codable, Hashable, Sendable {
  /// How long a takeover is provisional.
  package var limitMilliseconds: Int64
  /// The old master, while the present takeover is provisional.
  @Nullable package var provisionalFor: String?
  /// The node that does not get the group back, since its agent has died three times in five minutes.
  @Nullable package var barred: String?
  /// Whether the state hooks wait until the present takeover is final.
  package var hooksWait: Bool

  package init(limit: Duration, provisionalFor: String?, barred: String?, hooksWait: Bool = false) {
    limitMilliseconds = limit.nanoseconds / 1_000_000
    self.provisionalFor = provisionalFor
    self.barred = barred
    self.hooksWait = hooksWait
  }

  package var limit: Duration { .milliseconds(limitMilliseconds) }
}

/// How the provisional takeovers of a group by the reporting node have ended.
package struct RideThroughStats: Codable, Hashable, Sendable {
  package var group: String
  /// Hiccups that were ridden through.
  package var returned: UInt64
  /// Takeovers while this node was cut off, and the master went on serving.
  package var cutOff: UInt64
  /// Failovers.
  package var final: UInt64

  package init(group: String, returned: UInt64, cutOff: UInt64, final: UInt64) {
    (self.group, self.returned, self.cutOff, self.final) = (group, returned, cutOff, final)
  }
}

extension GroupReport {
  /// That the takeover is provisional, or that a node has lost the group through its crashes.
  package var rideThroughNotes: [String] {
    guard let rideThrough else { return [] }
    if let node = rideThrough.provisionalFor {
      let note: String =
        "the takeover is provisional: \(node) keeps its connections if it is back within \(rideThrough.limit.readable)"
      return rideThrough.hooksWait ? [note, "the hooks wait until the takeover is final"] : [note]
    }
    guard let node = rideThrough.barred, wouldFailBack(to: node) else { return [] }
    return [
      "failback to \(node) is held because its agent has died repeatedly; "
        + handoverAdvice(to: node, "moves it back")
    ]
  }
}
