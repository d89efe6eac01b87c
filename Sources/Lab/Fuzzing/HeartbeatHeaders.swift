// What is read of a datagram before its MAC is verified.

import Heartbeats
import Wire

enum HeartbeatHeaders {
  /// Promises, beside what is promised of any datagram, that the header says what the whole heartbeat says: else a node
  /// would refuse unseen what it should have taken.
  static func feed(_ datagram: [UInt8]) throws(BrokenPromise) -> Bool {
    let header: HeartbeatHeader? = datagram.withUnsafeBytes { try? Datagrams.codec?.header(of: $0) }
    let cluster: UInt64? = datagram.withUnsafeBytes { HeartbeatCodec.cluster(of: $0) }
    if let header { try promise(header.cluster, readsBackAs: cluster) }
    if let heartbeat = try? Datagrams.codec?.decode(datagram) { try promise(heartbeat.header, readsBackAs: header) }
    return try Datagrams.feed(datagram)
  }
}
