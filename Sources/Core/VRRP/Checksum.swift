// The checksum of VRRP over IPv4 was read in several ways. RFC 3768 covers the message alone. RFC 5798 speaks of a
// pseudo-header, which keepalived and FRR add, and Cisco, Juniper and Arista do not; RFC 9568 (section 5.2.8) decides
// for the latter. Some send to one host and reckon with the group's address. So a receiver takes each of them, and a
// sender can be told which.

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

/// The checksum of an advertisement.
package enum Checksum {
  /// The value for the field. Zero over a message that has its right checksum in it.
  ///
  /// - Parameter ends: The source and destination in the pseudo-header; nil for none.
  package static func of(_ message: [UInt8], between ends: (IPAddress, IPAddress)?) -> UInt16 {
    guard let (source, destination) = ends else { return InternetChecksum.of(message) }
    return InternetChecksum.of(message, ipProtocol: Advertisement.ipProtocol, from: source, to: destination)
  }
}
