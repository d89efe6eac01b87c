// Whether the host's packet filter lets heartbeats pass, found by going through its rules with a made-up datagram. Much of what
// rules ask is unknown before a real packet comes: sets, connection tracking, limits. So there are three answers, and only
// a certain one is reported. A filter that lets answers in is no obstacle, since both hosts send all the time,
// from the same port to the same port.
//
// Rules of iptables are seen where they are kept in nf_tables, as everywhere today.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// A heartbeat as the packet filter would see it.
package struct HeartbeatTrial: Hashable, Sendable {
  package let source: IPAddress
  package let destination: IPAddress
  package let port: UInt16
  /// Whether it comes from another host; else it leaves this one.
  package let isArriving: Bool

  package init(from source: IPAddress, to destination: IPAddress, port: UInt16, isArriving: Bool) {
    (self.source, self.destination, self.port, self.isArriving) = (source, destination, port, isArriving)
  }

  /// Where it passes, in this order.
  var hooks: [UInt32] {
    let hooks = isArriving ? [NF_INET_PRE_ROUTING, NF_INET_LOCAL_IN] : [NF_INET_LOCAL_OUT, NF_INET_POST_ROUTING]
    return hooks.map { UInt32($0.rawValue) }
  }

  /// `NFPROTO_…`
  var protocolFamily: UInt8 { UInt8(source.family == .v4 ? NFPROTO_IPV4 : NFPROTO_IPV6) }

  /// The number of its protocol, IPPROTO_UDP.
  static let udp: UInt8 = 17

  /// What is known of its network header, by the place of each byte.
  private var networkHeader: [Int: UInt8] {
    let (kind, sourceStart, destinationStart) = source.family == .v4 ? (9, 12, 16) : (6, 8, 24)
    var header = [kind: Self.udp]
    for (offset, byte) in source.bytes.enumerated() { header[sourceStart + offset] = byte }
    for (offset, byte) in destination.bytes.enumerated() { header[destinationStart + offset] = byte }
    return header
  }

  /// Bytes of a header; nil where they are not all known.
  func bytes(of base: UInt32, at offset: Int, count: Int) -> [UInt8]? {
    let ports = [UInt8(port >> 8), UInt8(truncatingIfNeeded: port)]
    let header =
      switch base {
      case NFT_PAYLOAD_NETWORK_HEADER.rawValue: networkHeader
      case NFT_PAYLOAD_TRANSPORT_HEADER.rawValue: Dictionary(uniqueKeysWithValues: zip(0..., ports + ports))
      default: [Int: UInt8]()
      }
    let bytes = (offset..<offset + max(count, 0)).compactMap { header[$0] }
    return bytes.count == count ? bytes : nil
  }
}
