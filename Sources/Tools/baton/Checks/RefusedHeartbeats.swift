// Infers mismatched files from refused heartbeats. The counters never fall, so only a rise is a current fault.

import Base
import Control

/// Heartbeats that were refused between two looks at the status.
struct RefusedHeartbeats {
  private let earlier: StatusReport

  private static let causes: [(names: [String], text: String, advice: String)] = [
    (["badMAC", "unknownKey"], "heartbeats fail authentication", "copy the key file to all hosts, and reload"),
    (["misaddressed"], "heartbeats arrive for another cluster or node", "compare `cluster` and `nodes` on all hosts"),
    (["version"], "heartbeats have an unsupported protocol version", "upgrade all hosts"),
  ]

  /// Nil when none that matter were ever refused.
  init?(since earlier: StatusReport) {
    guard Self.causes.contains(where: { Self.count($0.names, in: earlier) > 0 }) else { return nil }
    self.earlier = earlier
  }

  /// How long it takes until each node has sent some more.
  var pause: Duration { max(.seconds(1), .milliseconds(Int64(earlier.intervalMilliseconds * 1.5))) }

  /// Why heartbeats were refused until a later look; nil when none were.
  func cause(until later: StatusReport) -> (text: String, advice: String)? {
    func hasRisen(_ names: [String]) -> Bool { Self.count(names, in: later) > Self.count(names, in: earlier) }
    // The kernel drops fifteen of sixteen that are not for this node, and counts them without a cause.
    let cause =
      Self.causes.first { hasRisen($0.names) }
      ?? Self.causes.dropFirst().first { hasRisen(["dropped"]) && Self.count($0.names, in: later) > 0 }
    return cause.map { ($0.text, $0.advice) }
  }

  private static func count(_ names: [String], in status: StatusReport) -> UInt64 {
    names.reduce(0) { $0 &+ (status.rejectedDatagrams[$1] ?? 0) }
  }
}
