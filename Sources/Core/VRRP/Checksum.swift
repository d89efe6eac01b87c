// The checksum of VRRP over IPv4 was read in several ways. RFC 3768 covers the message alone. RFC 5798 speaks of a pseudo-header,
// which keepalived and FRR add, and Cisco, Juniper and Arista do not; RFC 9568 (section 5.2.8) decides for the latter. Some send
// to one host and reckon with the group's address. So a receiver takes each of them, and a sender can be told which.

import Base

/// What the checksum of version 3 over IPv4 covers.
package enum ChecksumRule: String, Hashable, Codable, Sendable, CaseIterable {
  /// The message and a pseudo-header, as keepalived and FRR want it.
  case pseudoHeader = "pseudo-header"
  /// The message alone, as RFC 9568 and most routers want it.
  case message
  /// The message and a pseudo-header with 224.0.0.18 whatever the destination is, as keepalived up to 1.3.6 wants it.
  case multicastHeader = "multicast-header"
}

/// The internet checksum (RFC 1071) of some bytes.
package struct Checksum {
  private var sum: UInt32 = 0

  /// Adds bytes; those of each call begin at an even position.
  mutating func add(_ bytes: some Sequence<UInt8>) {
    var isHigh = true
    for byte in bytes {
      sum += isHigh ? UInt32(byte) << 8 : UInt32(byte)
      isHigh.toggle()
    }
  }

  /// The value for the field. Zero over a message that has its right checksum in it.
  var value: UInt16 {
    let folded = (sum & 0xffff) + (sum >> 16)
    return ~UInt16(truncatingIfNeeded: folded + (folded >> 16))
  }

  /// The checksum of a message.
  ///
  /// - Parameter ends: The source and destination in the pseudo-header; nil for none.
  package static func of(_ message: [UInt8], between ends: (IPAddress, IPAddress)?) -> UInt16 {
    var checksum = Checksum()
    if let ends {
      checksum.add(ends.0.bytes)
      checksum.add(ends.1.bytes)
      // In IPv4 a zero, the protocol and 16 bits of length; in IPv6 (RFC 8200, section 8.1) more zeros, which add nothing.
      checksum.add([
        0, Advertisement.ipProtocol, UInt8(truncatingIfNeeded: message.count >> 8),
        UInt8(truncatingIfNeeded: message.count),
      ])
    }
    checksum.add(message)
    return checksum.value
  }
}
