// Holds the node-wide fields of a peer's heartbeats.

import Base

/// The latest state that a peer has reported about itself, apart from its groups.
package struct PeerReport: Hashable, Codable, Sendable {
  package let flags: Heartbeat.Flags
  package let version: Version
  package let fingerprint: UInt64
  /// The etcd cluster that the peer uses as its arbiter; nil if the peer names none.
  package let arbiter: StoreIdentity?
  /// The peer's report on its host; nil if its heartbeat had none.
  package let host: HostRecord?
  /// The longest interval that the peer would allow for after a crash; nil if that covers this node's.
  package let savedInterval: Duration?
  /// When the peer's maintenance expires, on the local clock.
  package let maintenanceEnd: Instant?
  /// Since when the peer has said that it does not hear us; nil while it does.
  package let oneWaySince: Instant?
  /// When the peer wrote this report, in nanoseconds on the peer's clock.
  package internal(set) var writtenAt: Int64

  init(_ heartbeat: Heartbeat, after former: PeerReport?, ownBootID: UInt64, at now: Instant) {
    // The flag counts only with this agent's boot id, because the peer may mean an earlier run of this agent.
    let hearsUs = heartbeat.flags.contains(.hearsReceiver) && heartbeat.receiverBootID == ownBootID
    flags = hearsUs ? heartbeat.flags : heartbeat.flags.subtracting(.hearsReceiver)
    version = heartbeat.version
    fingerprint = heartbeat.fingerprint
    arbiter = heartbeat.arbiter
    host = heartbeat.host
    savedInterval = heartbeat.savedInterval.map { .microseconds($0) }
    // The end of maintenance is converted to the local clock only once, so that it does not jitter with network delay.
    let end: Instant? = heartbeat.host?.maintenanceEnd
    let known: Instant? = former?.host?.maintenanceEnd == end ? former?.maintenanceEnd : nil
    maintenanceEnd = known ?? end.map { now + max($0 - Instant(nanoseconds: heartbeat.sentAt), .zero) }
    oneWaySince = hearsUs ? nil : former?.oneWaySince ?? now
    writtenAt = heartbeat.sentAt
  }
}
