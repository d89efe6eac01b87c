// Protobuf's encoding, as far as a few short messages need it (protobuf.dev/programming-guides/encoding).

/// A message as its fields, by their numbers. Unknown fields are ignored.
package struct ProtobufMessage: Hashable, Sendable {
  package private(set) var bytes: [UInt8] = []

  package init() {}

  // MARK: Writing

  /// Adds a number; zero is what is left out.
  package mutating func add(_ field: Int, _ number: UInt64) {
    guard number != 0 else { return }
    append(UInt64(field << 3))
    append(number)
  }

  /// Adds a text, bytes or another message.
  package mutating func add(_ field: Int, _ content: some Collection<UInt8>) {
    append(UInt64(field << 3 | 2))
    append(UInt64(content.count))
    bytes += content
  }

  private mutating func append(_ number: UInt64) {
    var rest = number
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }

  // MARK: Reading

  /// The value of a field.
  package enum Value: Hashable, Sendable {
    case number(UInt64)
    case bytes(ArraySlice<UInt8>)
  }

  /// The fields of a message in their order; nil when the bytes are none. Numbers of fixed size are left out.
  package static func fields(of message: ArraySlice<UInt8>) -> [(field: Int, value: Value)]? {
    var rest = message
    var fields: [(Int, Value)] = []
    while !rest.isEmpty {
      guard let key = number(from: &rest), key >> 3 > 0, key >> 3 < 1 << 29 else { return nil }
      let field = Int(key >> 3)
      switch key & 7 {
      case 0:
        guard let value = number(from: &rest) else { return nil }
        fields.append((field, .number(value)))
      case 2:
        guard let length = number(from: &rest), length <= UInt64(rest.count) else { return nil }
        fields.append((field, .bytes(rest.prefix(Int(length)))))
        rest = rest.dropFirst(Int(length))
      case 1, 5:
        let size = key & 7 == 1 ? 8 : 4
        guard rest.count >= size else { return nil }
        rest = rest.dropFirst(size)
      default: return nil
      }
    }
    return fields
  }

  private static func number(from bytes: inout ArraySlice<UInt8>) -> UInt64? {
    var value: UInt64 = 0
    for shift in stride(from: 0, through: 63, by: 7) {
      guard let byte = bytes.popFirst() else { return nil }
      value |= UInt64(byte & 0x7f) << UInt64(shift)
      if byte < 0x80 { return value }
    }
    return nil
  }
}
