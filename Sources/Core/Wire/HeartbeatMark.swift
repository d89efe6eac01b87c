// The bytes common to all heartbeats to a node. A kernel filter can match them without knowing the format.

import Base
import Heartbeats

/// Bytes that stand at a fixed place.
package struct HeartbeatMark: Hashable, Sendable {
  /// Where four bytes begin.
  package let offset: Int
  /// Which of their bits are compared.
  package let mask: UInt32
  /// What those are, as a number in network order.
  package let value: UInt32
}

extension HeartbeatCodec {
  /// The identity of the cluster that a datagram names, whatever else it is; nil when it is too short.
  package static func cluster(of datagram: UnsafeRawBufferPointer) -> UInt64? {
    datagram.count < 16 ? nil : UInt64(bigEndian: datagram.loadUnaligned(fromByteOffset: 8, as: UInt64.self))
  }

  /// The sender that a datagram names, whatever else it is; nil when it is too short.
  package static func sender(of datagram: UnsafeRawBufferPointer) -> WireID? {
    guard datagram.count >= 20 else { return nil }
    return WireID(rawValue: UInt32(bigEndian: datagram.loadUnaligned(fromByteOffset: 16, as: UInt32.self)))
  }

  /// The key that a datagram names, which is not authenticated.
  package static func keyID(of datagram: UnsafeRawBufferPointer) -> UInt8? { datagram.count > 5 ? datagram[5] : nil }

  /// The marks of every heartbeat of a cluster to one of its nodes.
  package static func marks(cluster: UInt64, receiver: WireID) -> [HeartbeatMark] {
    [
      HeartbeatMark(offset: 0, mask: .max, value: magic),
      HeartbeatMark(offset: 4, mask: 0xff00_0000, value: UInt32(version) << 24),
      HeartbeatMark(offset: 8, mask: .max, value: UInt32(truncatingIfNeeded: cluster >> 32)),
      HeartbeatMark(offset: 12, mask: .max, value: UInt32(truncatingIfNeeded: cluster)),
      HeartbeatMark(offset: 20, mask: .max, value: receiver.rawValue),
    ]
  }
}
