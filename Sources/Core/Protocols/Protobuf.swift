// Protobuf's encoding, as far as a few short messages need it (protobuf.dev/programming-guides/encoding).

import Base

/// A message as its fields, by their numbers. Unknown fields are ignored.
package struct ProtobufMessage: Hashable, Sendable {
  package private(set) var bytes: [UInt8] = []

  package init() {}

  // MARK: Writing

  /// Adds a number; zero is what is left out.
  package mutating func add(_ field: Int, _ number: UInt64) {
    guard number != 0 else { return }
    bytes.append(varint: UInt64(field << 3))
    bytes.append(varint: number)
  }

  /// Adds a text, bytes or another message.
  package mutating func add(_ field: Int, _ content: some Collection<UInt8>) {
    bytes.append(varint: UInt64(field << 3 | 2))
    bytes.append(varint: UInt64(content.count))
    bytes += content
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
      guard let key = rest.takeVarint(), key >> 3 > 0, key >> 3 < 1 << 29 else { return nil }
      let field = Int(key >> 3)
      switch key & 7 {
      case 0:
        guard let value = rest.takeVarint() else { return nil }
        fields.append((field, .number(value)))
      case 2:
        guard let length = rest.takeVarint(), let content = rest.take(Int(clamping: length)) else { return nil }
        fields.append((field, .bytes(content)))
      case 1, 5: guard rest.take(key & 7 == 1 ? 8 : 4) != nil else { return nil }
      default: return nil
      }
    }
    return fields
  }
}
