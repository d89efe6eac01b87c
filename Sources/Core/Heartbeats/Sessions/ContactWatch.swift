// Tells a network that loses or delays heartbeats from a peer that does not run. A stalled peer uses no sequence
// numbers, and a paused peer's clock stands still. Docs/Design/Detection.md#timeout

import Base

/// Follows the timestamps and echoes of one incarnation of a peer.
package struct ContactWatch: Hashable, Codable, Sendable {
  /// A heartbeat's evidence about the time before it.
  package struct Evidence: Hashable, Sendable {
    /// How long the peer may have been sending heartbeats that did not arrive.
    package var sentInVain: Duration = .zero
    /// How long the peer ran without hearing this node, if that was a stall and has just ended.
    package var unheard: Duration?
  }

  /// The peer's newest timestamp. `runningSince` is the first one after its last stall.
  private var lastSent: Instant?
  private var runningSince = Instant(nanoseconds: 0)
  /// The newest echo on any path.
  private var echo: Int64 = .min
  /// The stall that the peer has reported since it first sent that echo.
  private var unheard: Duration?

  /// Whether a silence counts as a stall. One lost heartbeat does not.
  package static func missesTwo(_ silence: Duration, interval: Duration) -> Bool { silence > interval * 5 / 2 }

  /// Takes the peer's newest heartbeat, which must be addressed to this run of the agent.
  ///
  /// - Parameters:
  ///   - lost: How many sequence numbers are missing before it.
  ///   - interval: The time between two regular heartbeats.
  package mutating func note(_ heartbeat: Heartbeat, lost: Int, interval: Duration) -> Evidence {
    let sent = Instant(nanoseconds: heartbeat.sentAt)
    let gap: Duration = sent - (lastSent ?? sent)
    // A peer that wakes up may send before it reads, and then reports its own stall as the age of its echo.
    if lastSent == nil || gap > interval * lost + interval * 5 / 4 { runningSince = sent }
    lastSent = sent
    var evidence = Evidence(sentInVain: min(gap, interval * lost), unheard: nil)
    guard heartbeat.echo != 0, heartbeat.echo >= echo else { return evidence }
    if heartbeat.echo > echo { evidence.unheard = unheard.take() }
    echo = heartbeat.echo
    let age: Duration = min(.microseconds(Int64(heartbeat.echoAge)), sent - runningSince)
    if Self.missesTwo(age, interval: interval) || !heartbeat.flags.contains(.hearsReceiver) {
      unheard = max(unheard ?? age, age)
    }
    return evidence
  }

  package mutating func reset() { self = ContactWatch() }
}
