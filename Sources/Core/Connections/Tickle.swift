// A tickle is a bare ACK from a VIP whose numbers do not fit. The client answers with an ACK that has the right numbers
// (RFC 9293, section 3.10.7.4), and a host that does not know the connection answers that with a reset that the client
// accepts. A reset with a guessed number would be ignored (RFC 5961, section 3.2). A connection that lives on the
// sender takes no harm.

import Base

package struct Tickle: Hashable, Sendable {
  package let sequence: UInt32
  package let acknowledgement: UInt32

  /// A stateful filter such as conntrack drops what is ahead of the window, and lets pass what is behind. Of two
  /// numbers that are half the number space apart, one is behind.
  package static let all: [Tickle] = [0, 1 << 31].flatMap { (sequence: UInt32) in
    [0, 1 << 31].map { Tickle(sequence: sequence, acknowledgement: $0) }
  }

  /// What all tickles have in common, from an offset in the TCP header on: both numbers, the flags and the window.
  package static var pattern: (offset: UInt32, mask: [UInt8], bytes: [UInt8]) {
    let number: [UInt8] = [0x7f, 0xff, 0xff, 0xff]
    let rest: [UInt8] = [lengthAndACK, window].flatMap { [UInt8($0 >> 8), UInt8(truncatingIfNeeded: $0)] }
    return (4, number + number + rest.map { _ in 0xff }, [UInt8](repeating: 0, count: 8) + rest)
  }

  /// The TCP segment, with its checksum.
  package func segment(for flow: Flow, of address: IPAddress) -> [UInt8] {
    var words: [UInt16] = [
      flow.port, flow.remotePort, UInt16(sequence >> 16), UInt16(truncatingIfNeeded: sequence),
      UInt16(acknowledgement >> 16), UInt16(truncatingIfNeeded: acknowledgement), Self.lengthAndACK, Self.window, 0, 0,
    ]
    for index in words.indices { words[index] = words[index].bigEndian }
    var segment: [UInt8] = words.withUnsafeBytes { Array($0) }
    let checksum: UInt16 = InternetChecksum.of(
      segment,
      ipProtocol: Self.tcp,
      from: address,
      to: flow.remote(address.family)
    )
    (segment[16], segment[17]) = (UInt8(checksum >> 8), UInt8(truncatingIfNeeded: checksum))
    return segment
  }

  /// Five words of header, and the flag ACK.
  private static let lengthAndACK: UInt16 = 0x5010
  private static let window: UInt16 = 1024
  private static let tcp: UInt8 = 6
}
