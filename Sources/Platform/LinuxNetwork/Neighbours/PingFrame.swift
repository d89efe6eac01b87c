// The frames by which a node finds out whether a neighbour serves an address: ARP (RFC 826) or a neighbour solicitation (RFC 4861),
// and then an echo request (RFC 792, RFC 4443). They are written and read whole, so that neither the kernel's neighbour table nor
// this host's routes and firewall have a say.

import Base

/// Ethernet frames, from their header on.
package enum PingFrame {
  /// A host on a link.
  package struct Station: Hashable, Sendable {
    package let address: IPAddress
    package let hardwareAddress: HardwareAddress

    package init(_ address: IPAddress, at hardwareAddress: HardwareAddress) {
      (self.address, self.hardwareAddress) = (address, hardwareAddress)
    }
  }

  /// What a frame answers.
  package enum Reply: Hashable, Sendable {
    /// An ARP reply or a neighbour advertisement.
    case resolved(Station)
    /// An echo reply, with the token of its request.
    case echoed(Station, token: UInt64)
  }

  /// The ICMP identifier of all requests, by which the kernel filters the replies.
  static let identifier: UInt16 = 0xba70
  /// No more of a frame is read.
  static let longest: Int = 128

  /// Asks who has an address, by unicast if its MAC address is `known`. Both addresses are of one family.
  package static func resolution(of target: IPAddress, at known: HardwareAddress? = nil, from source: Station)
    -> [UInt8]
  {
    guard target.family == .v6 else {
      let question: [UInt8] = ARPFrame.question(for: target, from: source.address, at: source.hardwareAddress)
      return join([(known ?? HardwareAddress.broadcast).bytes, source.hardwareAddress.bytes, [0x08, 0x06], question])
    }
    // The solicited-node multicast address, RFC 4291, section 2.7.1.
    let group = IPAddress(v6: UInt128(0xff02) << 112 | 0x1_ff00_0000 | target.number & 0xff_ffff)
    let message: [UInt8] = join([[135, 0, 0, 0, 0, 0, 0, 0], target.bytes, [1, 1], source.hardwareAddress.bytes])
    if let known { return icmp(message, from: source, to: target, at: known.bytes, hops: 255) }
    return icmp(message, from: source, to: group, at: join([[0x33, 0x33], Array(group.bytes.suffix(4))]), hops: 255)
  }

  /// An echo request that no router passes on, so only the host with that MAC address can answer.
  package static func echo(to target: Station, from source: Station, token: UInt64) -> [UInt8] {
    let type: UInt8 = target.address.family == .v4 ? 8 : 128
    let payload: [UInt8] = token.bigEndianBytes
    // With a sequence number of its own, each is a new exchange to a stateful firewall.
    let message: [UInt8] = join([
      [type, 0, 0, 0], identifier.bigEndianBytes, UInt16(truncatingIfNeeded: token).bigEndianBytes, payload,
    ])
    return icmp(message, from: source, to: target.address, at: target.hardwareAddress.bytes, hops: 1)
  }

  /// Reads a frame; nil for all but the replies.
  package static func reply(in frame: ArraySlice<UInt8>) -> Reply? {
    let bytes: [UInt8] = Array(frame.prefix(longest))
    guard bytes.count >= 42, let sender = HardwareAddress(bytes: bytes[6..<12]) else { return nil }
    switch (bytes[12], bytes[13]) {
    case (0x08, 0x06):
      guard ARPFrame.answerer(bytes[14...]) != nil, let binding = ConflictListener.arpBinding(bytes[14...]) else {
        return nil
      }
      return .resolved(Station(binding.address, at: binding.hardwareAddress))
    case (0x08, 0x00):
      // Without options, and no fragment.
      guard bytes[14] == 0x45, bytes[20] & 0x3f == 0, bytes[21] == 0, bytes[23] == 1, bytes[34] == 0,
        let address = IPAddress(bytes: bytes[26..<30])
      else { return nil }
      return echoed(bytes[34...], by: Station(address, at: sender))
    case (0x86, 0xdd):
      guard bytes.count >= 62, bytes[14] >> 4 == 6, bytes[20] == 58, let address = IPAddress(bytes: bytes[22..<38])
      else { return nil }
      if bytes[54] == 129 { return echoed(bytes[54...], by: Station(address, at: sender)) }
      guard bytes[21] == 255, let binding = ConflictListener.discoveryBinding(bytes[54...]) else { return nil }
      return .resolved(Station(binding.address, at: binding.hardwareAddress))
    default: return nil
    }
  }

  private static func echoed(_ message: ArraySlice<UInt8>, by station: Station) -> Reply? {
    guard message.count >= 16, message.dropFirst(4).starts(with: identifier.bigEndianBytes) else { return nil }
    let token: UInt64 = message.dropFirst(8).prefix(8).reduce(0) { (sum: UInt64, byte: UInt8) in sum << 8 | UInt64(byte)
    }
    return .echoed(station, token: token)
  }

  /// Wraps an ICMP or ICMPv6 message, and fills in its checksum.
  private static func icmp(
    _ message: [UInt8],
    from source: Station,
    to target: IPAddress,
    at destination: [UInt8],
    hops: UInt8
  ) -> [UInt8] {
    let addresses: [UInt8] = source.address.bytes + target.bytes
    let length: [UInt8] = UInt16(message.count).bigEndianBytes
    var message: [UInt8] = message
    let header: [UInt8]
    switch target.family {
    case .v4:
      let start: [UInt8] = join([[0x45, 0], UInt16(20 + message.count).bigEndianBytes, [0, 0, 0x40, 0, hops, 1]])
      header = join([[0x08, 0x00], start, InternetChecksum.of(start + addresses).bigEndianBytes])
      message.replaceSubrange(2..<4, with: InternetChecksum.of(message).bigEndianBytes)
    case .v6:
      header = join([[0x86, 0xdd, 0x60, 0, 0, 0], length, [58, hops]])
      message.replaceSubrange(
        2..<4,
        with: InternetChecksum.of(join([addresses, length, [0, 58], message])).bigEndianBytes
      )
    }
    return join([destination, source.hardwareAddress.bytes, header, addresses, message])
  }

  private static func join(_ parts: [[UInt8]]) -> [UInt8] { Array(parts.joined()) }
}
