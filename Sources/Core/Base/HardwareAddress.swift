// A MAC address as a value.

/// A 48-bit hardware (MAC) address.
package struct HardwareAddress: Hashable, Codable, Sendable, LosslessStringConvertible {
  /// The six octets in transmission order.
  package let bytes: [UInt8]

  /// An address from its six octets; nil for any other count.
  package init?(bytes: some Collection<UInt8>) {
    guard bytes.count == 6 else { return nil }
    self.bytes = Array(bytes)
  }

  /// An address from its text, with colons or hyphens; nil for any other text.
  package init?(_ description: String) {
    let separator: Character = description.contains("-") ? "-" : ":"
    let octets = description.split(separator: separator, omittingEmptySubsequences: false)
    let isWritten = octets.allSatisfy { (1...2).contains($0.count) && $0.allSatisfy(\.isHexDigit) }
    guard isWritten else { return nil }
    self.init(bytes: octets.compactMap { UInt8($0, radix: 16) })
  }

  /// That of a virtual router with this number (RFC 9568, section 7.3).
  package init(virtualRouter number: UInt8, _ family: IPAddress.Family) {
    bytes = [0x00, 0x00, 0x5e, 0x00, family == .v4 ? 1 : 2, number]
  }

  private init(repeating byte: UInt8) {
    bytes = Array(repeating: byte, count: 6)
  }

  /// ff:ff:ff:ff:ff:ff
  package static let broadcast = HardwareAddress(repeating: 0xff)
  /// 00:00:00:00:00:00, which stands for "not known".
  package static let zero = HardwareAddress(repeating: 0)

  /// Whether it stands for several hosts, and can be the source of no frame.
  package var isMulticast: Bool { bytes.first.map { $0 & 1 != 0 } ?? false }

  /// `02:42:ac:11:00:02`
  package var description: String {
    bytes.map { $0 < 16 ? "0" + String($0, radix: 16) : String($0, radix: 16) }.joined(separator: ":")
  }
}
