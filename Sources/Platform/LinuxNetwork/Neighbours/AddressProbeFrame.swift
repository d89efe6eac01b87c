// Asks whether another host has an address, with no source address so that no neighbour cache changes: an ARP probe
// (RFC 5227, section 2.1.1), or the neighbour solicitation of duplicate address detection (RFC 4862, section 5.4.2).

import Base

/// Ethernet frames that ask who has an address.
enum AddressProbeFrame {
  /// The frame, from the Ethernet header on.
  ///
  /// - Parameter hardwareAddress: Where this host is.
  static func frame(for address: IPAddress, at hardwareAddress: HardwareAddress) -> [UInt8] {
    switch address.family {
    case .v4:
      return HardwareAddress.broadcast.bytes + hardwareAddress.bytes + [0x08, 0x06]
        + ARPFrame.question(for: address, from: IPAddress(v4: 0), at: hardwareAddress)
    case .v6:
      // The solicited-node multicast address, RFC 4291, section 2.7.1, and its Ethernet address, RFC 2464, section 7.
      let group = IPAddress(v6: UInt128(0xff02) << 112 | 0x1_ff00_0000 | address.number & 0xff_ffff)
      let source = [UInt8](repeating: 0, count: 16)
      var message: [UInt8] = [solicitationType, 0, 0, 0, 0, 0, 0, 0] + address.bytes
      let pseudoHeader = source + group.bytes + [0, 0, 0, UInt8(message.count), 0, 0, 0, icmpv6]
      message.replaceSubrange(2..<4, with: InternetChecksum.of(pseudoHeader + message).bigEndianBytes)
      let header: [UInt8] = [0x60, 0, 0, 0, 0, UInt8(message.count), icmpv6, 255]
      return [0x33, 0x33] + group.bytes.suffix(4) + hardwareAddress.bytes + [0x86, 0xdd] + header + source + group.bytes
        + message
    }
  }

  private static let solicitationType: UInt8 = 135
  private static let icmpv6: UInt8 = 58
}
