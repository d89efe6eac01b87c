// Asks whether another host has an address, so that no neighbour's entry for it changes: by an ARP probe (RFC 5227,
// section 2.1.1), or a neighbour solicitation (RFC 4861, section 7.2.2).

import Base

/// Ethernet frames that ask who has an address.
enum AddressProbeFrame {
  /// The frame, from the Ethernet header on.
  ///
  /// - Parameters:
  ///   - hardwareAddress: Where this host is.
  ///   - linkLocal: The IPv6 address that is to get the answer. Without one, the answer goes to all hosts on the link,
  ///     and draws their traffic to the other host (RFC 4861, section 7.2.4).
  static func frame(for address: IPAddress, at hardwareAddress: HardwareAddress, from linkLocal: IPAddress?) -> [UInt8]
  {
    switch address.family {
    case .v4:
      return HardwareAddress.broadcast.bytes + hardwareAddress.bytes + [0x08, 0x06]
        + ARPFrame.question(for: address, from: IPAddress(v4: 0), at: hardwareAddress)
    case .v6:
      // The solicited-node multicast address, RFC 4291, section 2.7.1, and its Ethernet address, RFC 2464, section 7.
      let group = IPAddress(v6: UInt128(0xff02) << 112 | 0x1_ff00_0000 | address.number & 0xff_ffff)
      let source: [UInt8] = (linkLocal ?? IPAddress(v6: 0)).bytes
      var message: [UInt8] = [solicitationType, 0, 0, 0, 0, 0, 0, 0] + address.bytes
      if linkLocal != nil { message += [sourceLinkLayerOption, 1] + hardwareAddress.bytes }
      let pseudoHeader = source + group.bytes + [0, 0, 0, UInt8(message.count), 0, 0, 0, icmpv6]
      message.replaceSubrange(2..<4, with: InternetChecksum.of(pseudoHeader + message).bigEndianBytes)
      let header: [UInt8] = [0x60, 0, 0, 0, 0, UInt8(message.count), icmpv6, 255]
      return [0x33, 0x33] + group.bytes.suffix(4) + hardwareAddress.bytes + [0x86, 0xdd] + header + source + group.bytes
        + message
    }
  }

  private static let solicitationType: UInt8 = 135
  private static let sourceLinkLayerOption: UInt8 = 1
  private static let icmpv6: UInt8 = 58
}
