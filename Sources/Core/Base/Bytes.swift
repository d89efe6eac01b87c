// Reading and writing of binary formats. A slice is its own reader: each `take` removes a field from its front, and
// returns nil if the bytes end too early.

extension ArraySlice<UInt8> {
  @inlinable package mutating func take(_ length: Int) -> ArraySlice<UInt8>? {
    guard length >= 0, length <= count else { return nil }
    defer { self = dropFirst(length) }
    return prefix(length)
  }

  @inlinable package mutating func take<Number: FixedWidthInteger>(hostOrder _: Number.Type) -> Number? {
    take(MemoryLayout<Number>.size)?.withUnsafeBytes { $0.loadUnaligned(as: Number.self) }
  }

  @inlinable package mutating func take<Number: FixedWidthInteger>(bigEndian type: Number.Type) -> Number? {
    take(hostOrder: type).map { Number(bigEndian: $0) }
  }

  /// An unsigned LEB128 number; also nil if it is longer than ten bytes.
  package mutating func takeVarint() -> UInt64? {
    var value: UInt64 = 0
    for shift in stride(from: 0, to: 64, by: 7) {
      guard let byte = popFirst() else { return nil }
      value |= UInt64(byte & 0x7f) << shift
      if byte < 0x80 { return value }
    }
    return nil
  }
}

extension [UInt8] {
  package mutating func append(varint: UInt64) {
    var rest: UInt64 = varint
    while rest >= 0x80 {
      append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    append(UInt8(rest))
  }
}

extension FixedWidthInteger {
  @inlinable package var bigEndianBytes: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }
}
