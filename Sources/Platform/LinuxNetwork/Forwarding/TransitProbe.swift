// The frames by which a successor tries the path of a drain. The question looks like a forwarded packet: TCP from a foreign address to
// a VIP. The old master's agent answers the way its service would, from the VIP to that address. Both are resets, to which no kernel
// responds, and no router passes them on.

import Base

/// A question or its answer.
package struct TransitProbe: Hashable, Sendable {
  package var destination: HardwareAddress
  package var source: HardwareAddress
  package let vip: IPAddress
  package private(set) var isAnswer: Bool = false
  /// The sequence number, which tells the rounds of questions apart.
  package let token: UInt32
  /// The acknowledgement number: the index of the interface on which the successor asked.
  package let interface: Int32

  /// Both ports, by which the kernel filters the frames.
  static let ports: UInt32 = 0xba70_ba70
  /// No more of a frame is read.
  static let longest: Int = 74

  /// Makes a question.
  package init(
    to destination: HardwareAddress,
    from source: HardwareAddress,
    vip: IPAddress,
    token: UInt32,
    interface: Int32
  ) {
    (self.destination, self.source, self.vip) = (destination, source, vip)
    (self.token, self.interface) = (token, interface)
  }

  /// Reads an Ethernet frame; nil for any other traffic.
  package init?(frame: [UInt8]) {
    guard frame.count >= 54 else { return nil }
    let isV4: Bool = frame[12..<15] == [0x08, 0x00, 0x45]
    let (start, width): (Int, Int) = isV4 ? (26, 4) : (22, 16)
    let tcp: Int = start + 2 * width
    guard isV4 || frame[12..<14] == [0x86, 0xdd], frame.count >= tcp + 20, frame[isV4 ? 23 : 20] == Self.tcp,
      Self.number(frame, at: tcp) == Self.ports,
      let destination = HardwareAddress(bytes: frame[0..<6]), let source = HardwareAddress(bytes: frame[6..<12]),
      let sender = IPAddress(bytes: frame[start..<(start + width)]),
      let receiver = IPAddress(bytes: frame[(start + width)..<tcp])
    else { return nil }
    let client: IPAddress = Self.client(isV4 ? .v4 : .v6)
    guard (sender == client) != (receiver == client) else { return nil }
    (self.destination, self.source) = (destination, source)
    vip = sender == client ? receiver : sender
    token = Self.number(frame, at: tcp + 4)
    interface = Int32(bitPattern: Self.number(frame, at: tcp + 8))
    isAnswer = receiver == client
  }

  /// The answer of the interface with this MAC address.
  package func answer(from own: HardwareAddress) -> TransitProbe {
    var answer: TransitProbe = self
    (answer.destination, answer.source, answer.isAnswer) = (source, own, true)
    return answer
  }

  package var frame: [UInt8] {
    let client: IPAddress = Self.client(vip.family)
    let (sender, receiver): (IPAddress, IPAddress) = isAnswer ? (vip, client) : (client, vip)
    let addresses: [UInt8] = sender.bytes + receiver.bytes
    var segment: [UInt8] = [Self.ports, token, UInt32(bitPattern: interface)].flatMap { bytes(of: $0.bigEndian) }
    // 20 bytes of header, RST and ACK.
    segment += [0x50, 0x14, 0, 0, 0, 0, 0, 0]
    let checksum: UInt16 = InternetChecksum.of(segment, ipProtocol: Self.tcp, from: sender, to: receiver)
    segment.replaceSubrange(16..<18, with: bytes(of: checksum.bigEndian))
    var frame: [UInt8] = destination.bytes + source.bytes
    switch vip.family {
    case .v4:
      let header: [UInt8] = [0x45, 0, 0, 40, 0, 0, 0x40, 0, Self.hopLimit, Self.tcp]
      frame += [0x08, 0x00] + header
      frame += bytes(of: InternetChecksum.of(header + addresses).bigEndian)
    case .v6: frame += [0x86, 0xdd, 0x60, 0, 0, 0, 0, 20, Self.tcp, Self.hopLimit]
    }
    return frame + addresses + segment
  }

  private static let tcp: UInt8 = 6
  private static let hopLimit: UInt8 = 1

  /// 203.0.113.254 and 2001:db8:ffff::fffe, which are reserved for documentation and so belong to no host.
  private static func client(_ family: IPAddress.Family) -> IPAddress {
    family == .v4 ? IPAddress(v4: 0xcb00_71fe) : IPAddress(v6: UInt128(0x2001_0db8_ffff) << 80 | 0xfffe)
  }

  private static func number(_ frame: [UInt8], at offset: Int) -> UInt32 {
    frame[offset..<(offset + 4)].reduce(0) { (sum: UInt32, byte: UInt8) -> UInt32 in sum << 8 | UInt32(byte) }
  }
}
