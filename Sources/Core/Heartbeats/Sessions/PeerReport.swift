// What a peer says of itself with every heartbeat.

import Base

/// What holds for a peer as a whole, as it said last.
package struct PeerReport: Hashable, Codable, Sendable {
  package let flags: Heartbeat.Flags
  package let version: Version
  package let fingerprint: UInt64
  /// The etcd cluster whose votes it counts; nil when it names none.
  package let arbiter: StoreIdentity?
  /// What it says of its host; nil from 0.1.0.
  package let host: HostRecord?
  /// When its maintenance ends by itself, by our clock.
  package let maintenanceEnd: Instant?
  /// Since when the peer has said that it does not hear us; nil while it does.
  package let oneWaySince: Instant?
  /// When it said all this, in nanoseconds of its own clock.
  package internal(set) var writtenAt: Int64

  init(_ heartbeat: Heartbeat, after former: PeerReport?, ownBootID: UInt64, at now: Instant) {
    // It may hear an earlier incarnation of ours.
    let hearsUs = heartbeat.flags.contains(.hearsReceiver) && heartbeat.receiverBootID == ownBootID
    flags = hearsUs ? heartbeat.flags : heartbeat.flags.subtracting(.hearsReceiver)
    version = heartbeat.version
    fingerprint = heartbeat.fingerprint
    arbiter = heartbeat.arbiter
    host = heartbeat.host
    // Converted once, so that it stays the same whatever the heartbeats' delays are.
    let end: Instant? = heartbeat.host?.maintenanceEnd
    let known: Instant? = former?.host?.maintenanceEnd == end ? former?.maintenanceEnd : nil
    maintenanceEnd = known ?? end.map { now + max($0 - Instant(nanoseconds: heartbeat.sentAt), .zero) }
    oneWaySince = hearsUs ? nil : former?.oneWaySince ?? now
    writtenAt = heartbeat.sentAt
  }
}
