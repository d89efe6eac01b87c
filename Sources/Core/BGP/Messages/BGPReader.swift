import Base

/// Reads the fields of a message, and turns a truncation into a NOTIFICATION.
struct BGPReader {
  private(set) var rest: ArraySlice<UInt8>
  /// The error to throw if the bytes end too early.
  private let truncation: BGPNotification

  init(_ bytes: ArraySlice<UInt8>, truncation: BGPNotification) { (rest, self.truncation) = (bytes, truncation) }

  mutating func bytes(_ count: Int) throws(BGPNotification) -> ArraySlice<UInt8> {
    guard let bytes = rest.take(count) else { throw truncation }
    return bytes
  }

  /// A reader for the next bytes alone.
  mutating func part(_ count: Int) throws(BGPNotification) -> BGPReader {
    BGPReader(try bytes(count), truncation: truncation)
  }

  mutating func number<Number: FixedWidthInteger & UnsignedInteger>(_: Number.Type) throws(BGPNotification) -> Number {
    guard let number = rest.take(bigEndian: Number.self) else { throw truncation }
    return number
  }
}
