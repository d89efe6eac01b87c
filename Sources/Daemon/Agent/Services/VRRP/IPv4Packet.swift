// The header of IPv4 (RFC 791), as far as a virtual router needs it. The kernel has checked the rest.

import Base

/// What a raw IPv4 socket has received.
package struct IPv4Packet {
  package let timeToLive: UInt8
  package let source: IPAddress
  package let destination: IPAddress
  /// What follows the header and its options.
  package let payload: [UInt8]

  /// Parses a packet. Returns nil if its header is truncated.
  package init?(_ bytes: [UInt8]) {
    guard let first = bytes.first, bytes.count >= 20 else { return nil }
    let length = Int(first & 0xf) * 4
    guard (20...bytes.count).contains(length), let source = IPAddress(bytes: bytes[12..<16]),
      let destination = IPAddress(bytes: bytes[16..<20])
    else { return nil }
    (timeToLive, self.source, self.destination, payload) = (bytes[8], source, destination, Array(bytes[length...]))
  }
}
