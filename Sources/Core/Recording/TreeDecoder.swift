// Puts values together again.

/// The value that a tree was made of.
func value<Value: Decodable>(_ type: Value.Type, from tree: Tree) throws -> Value {
  if let leaf = try tree.leaf(type) { return leaf }
  return try Value(from: TreeDecoder(tree: tree))
}

extension Tree {
  /// A value without parts; nil when the type is another one.
  fileprivate func leaf<Value>(_ type: Value.Type) throws(RecordingError) -> Value? {
    let found: Any?
    switch type {
    case is Bool.Type: if case .truth(let value) = self { found = value } else { found = nil }
    case is String.Type: if case .text(let value) = self { found = value } else { found = nil }
    case is Double.Type: if case .number(let value) = self { found = value } else { found = nil }
    case is UInt128.Type:
      if case .list(let halves) = self, halves.count == 2, let high: UInt64 = halves[0].integer(UInt64.self),
        let low = halves[1].integer(UInt64.self)
      {
        found = UInt128(high) << 64 | UInt128(low)
      } else {
        found = nil
      }
    case let type as any FixedWidthInteger.Type: found = integer(type)
    default: return nil
    }
    guard let value = found as? Value else { throw .damaged("\(self) is no \(type)") }
    return value
  }

  private func integer<Integer: FixedWidthInteger>(_ type: Integer.Type) -> Integer? {
    switch self {
    case .integer(let value): Integer(exactly: value)
    case .natural(let value): Integer(exactly: value)
    default: nil
    }
  }
}

private struct TreeDecoder: Decoder {
  let tree: Tree
  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
    guard case .fields(let fields) = tree else { throw RecordingError.damaged("\(Key.self) where there are no fields") }
    let values = Dictionary(fields.map { ($0.name, $0.value) }, uniquingKeysWith: { first, _ in first })
    return KeyedDecodingContainer(Fields(values: values))
  }

  func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
    guard case .list(let items) = tree else { throw RecordingError.damaged("a list is missing") }
    return List(items: items)
  }

  func singleValueContainer() -> any SingleValueDecodingContainer { Single(tree: tree) }

  struct Fields<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let values: [String: Tree]
    var codingPath: [any CodingKey] { [] }
    var allKeys: [Key] { values.keys.compactMap { Key(stringValue: $0) } }

    func contains(_ key: Key) -> Bool { values[key.stringValue] != nil }
    func decodeNil(forKey key: Key) throws -> Bool { if case .none = try field(key) { true } else { false } }
    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
      try value(type, from: try field(key))
    }
    // The library has a refusal in its place, here and below.
    func decode(_ type: UInt128.Type, forKey key: Key) throws -> UInt128 { try value(type, from: try field(key)) }

    func nestedContainer<Nested: CodingKey>(
      keyedBy type: Nested.Type,
      forKey key: Key
    ) throws -> KeyedDecodingContainer<Nested> { try TreeDecoder(tree: try field(key)).container(keyedBy: type) }
    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
      try TreeDecoder(tree: try field(key)).unkeyedContainer()
    }
    func superDecoder() throws -> any Decoder { TreeDecoder(tree: values["super"] ?? .none) }
    func superDecoder(forKey key: Key) throws -> any Decoder { TreeDecoder(tree: try field(key)) }

    private func field(_ key: Key) throws(RecordingError) -> Tree {
      guard let tree = values[key.stringValue] else { throw .damaged("\(key.stringValue) is missing") }
      return tree
    }
  }

  struct List: UnkeyedDecodingContainer {
    let items: [Tree]
    var codingPath: [any CodingKey] { [] }
    var count: Int? { items.count }
    var isAtEnd: Bool { currentIndex >= items.count }
    private(set) var currentIndex = 0

    init(items: [Tree]) { self.items = items }

    mutating func decodeNil() throws -> Bool {
      guard !isAtEnd, case .none = items[currentIndex] else { return false }
      currentIndex += 1
      return true
    }
    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try value(type, from: try next()) }
    mutating func decode(_ type: UInt128.Type) throws -> UInt128 { try value(type, from: try next()) }
    mutating func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type) throws -> KeyedDecodingContainer<Nested>
    {
      try TreeDecoder(tree: try next()).container(keyedBy: type)
    }
    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
      try TreeDecoder(tree: try next()).unkeyedContainer()
    }
    mutating func superDecoder() throws -> any Decoder { TreeDecoder(tree: try next()) }

    private mutating func next() throws(RecordingError) -> Tree {
      guard !isAtEnd else { throw .damaged("a list is too short") }
      defer { currentIndex += 1 }
      return items[currentIndex]
    }
  }

  struct Single: SingleValueDecodingContainer {
    let tree: Tree
    var codingPath: [any CodingKey] { [] }

    func decodeNil() -> Bool { if case .none = tree { true } else { false } }
    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try value(type, from: tree) }
    func decode(_ type: UInt128.Type) throws -> UInt128 { try value(type, from: tree) }
  }
}
