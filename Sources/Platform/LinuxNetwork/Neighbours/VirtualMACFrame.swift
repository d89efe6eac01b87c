// Frames from a virtual MAC address, by which switches learn the port of the host that has it (RFC 9568, section 7.2). They are
// written whole, because an IP socket sends from the MAC address of its interface.

import Base

/// Ethernet frames, from their header on.
package enum VirtualMACFrame {
  /// An IP packet of network control to a multicast group of the link, with hop limit 255.
  package static func multicast(
    _ payload: [UInt8],
    ipProtocol: UInt8,
    from source: IPAddress,
    at hardwareAddress: HardwareAddress,
    to group: IPAddress
  ) -> [UInt8] {
    let addresses: [UInt8] = source.bytes + group.bytes
    let tail: [UInt8] = Array(group.bytes.suffix(4))
    let parts: [[UInt8]]
    switch group.family {
    case .v4:
      // Version and length of the header, class, total length; no identification, since it may not be fragmented.
      let start: [UInt8] = [0x45, 0xc0] + UInt16(truncatingIfNeeded: 20 + payload.count).bigEndianBytes
      let rest: [UInt8] = [0, 0, 0x40, 0, 255, ipProtocol]
      let checksum: [UInt8] = InternetChecksum.of(start + rest + addresses).bigEndianBytes
      // RFC 1112, section 6.4.
      let destination: [UInt8] = [0x01, 0x00, 0x5e, tail[1] & 0x7f, tail[2], tail[3]]
      parts = [destination, hardwareAddress.bytes, [0x08, 0x00], start, rest, checksum, addresses, payload]
    case .v6:
      // RFC 2464, section 7.
      let destination: [UInt8] = [0x33, 0x33] + tail
      let start: [UInt8] = [0x6c, 0, 0, 0] + UInt16(truncatingIfNeeded: payload.count).bigEndianBytes
      parts = [destination, hardwareAddress.bytes, [0x86, 0xdd], start, [ipProtocol, 255], addresses, payload]
    }
    return Array(parts.joined())
  }

  /// A broadcast that only switches take note of: a RARP request (RFC 903), as hypervisors send it for a machine that has moved.
  package static func beacon(from hardwareAddress: HardwareAddress) -> [UInt8] {
    let header: [UInt8] = [0x80, 0x35, 0, 1, 0x08, 0x00, 6, 4, 0, 3]
    let host: [UInt8] = hardwareAddress.bytes + [0, 0, 0, 0]
    let parts: [[UInt8]] = [HardwareAddress.broadcast.bytes, hardwareAddress.bytes, header, host, host]
    return Array(parts.joined())
  }
}
