// Numbers in network order, written and read.

extension [UInt8] {
  mutating func append(number: some FixedWidthInteger) {
    Swift.withUnsafeBytes(of: number.bigEndian) { append(contentsOf: $0) }
  }
}

/// Reads from the front of some bytes, and never past their end.
struct BGPReader {
  private(set) var rest: ArraySlice<UInt8>
  /// The error to throw if the bytes end too early.
  private let truncation: BGPNotification

  init(_ bytes: ArraySlice<UInt8>, truncation: BGPNotification) { (rest, self.truncation) = (bytes, truncation) }

  mutating func bytes(_ count: Int) throws(BGPNotification) -> ArraySlice<UInt8> {
    guard count <= rest.count else { throw truncation }
    defer { rest = rest.dropFirst(count) }
    return rest.prefix(count)
  }

  /// A reader for the next bytes alone.
  mutating func part(_ count: Int) throws(BGPNotification) -> BGPReader {
    BGPReader(try bytes(count), truncation: truncation)
  }

  mutating func number<Number: FixedWidthInteger & UnsignedInteger>(_: Number.Type) throws(BGPNotification) -> Number {
    try bytes(Number.bitWidth / 8).reduce(0) { $0 << 8 | Number($1) }
  }
}
