// The checksum that IPv4, ICMP, TCP and VRRP share (RFC 1071).

/// The one's complement of the one's complement sum of 16-bit words. It is zero over a message that has its right
/// checksum in it.
package enum InternetChecksum {
  /// An odd byte at the end counts as if a zero followed.
  package static func of(_ bytes: [UInt8]) -> UInt16 { complement(of: sum(bytes)) }

  /// The same with a pseudo-header. Those of IPv4 and IPv6 (RFC 8200, section 8.1) both add up to the addresses, the
  /// protocol and the length.
  package static func of(_ message: [UInt8], ipProtocol: UInt8, from source: IPAddress, to destination: IPAddress)
    -> UInt16
  {
    complement(of: sum(message) + sum(source) + sum(destination) + UInt64(ipProtocol) + UInt64(message.count))
  }

  private static func sum(_ bytes: [UInt8]) -> UInt64 {
    var sum: UInt64 = 0
    for index in bytes.indices { sum += UInt64(bytes[index]) << (index & 1 == 0 ? 8 : 0) }
    return sum
  }

  /// In words of 32 bits, which folding reduces to the same.
  private static func sum(_ address: IPAddress) -> UInt64 {
    var (rest, sum): (UInt128, UInt64) = (address.number, 0)
    while rest != 0 {
      sum += UInt64(UInt32(truncatingIfNeeded: rest))
      rest >>= 32
    }
    return sum
  }

  private static func complement(of sum: UInt64) -> UInt16 {
    var folded: UInt64 = sum
    while folded > 0xffff { folded = (folded & 0xffff) + (folded >> 16) }
    return ~UInt16(folded)
  }
}
