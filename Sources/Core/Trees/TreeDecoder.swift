// Puts values together again.

extension Tree {
  /// The value that the tree was made of.
  package func value<Value: Decodable>(as type: Value.Type) throws -> Value { try Value(from: TreeDecoder(tree: self)) }

  fileprivate var isNone: Bool { if case .none = self { true } else { false } }
}

private struct TreeDecoder: Decoder {
  let tree: Tree
  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
    guard case .fields(let fields) = tree else { throw TreeError.damaged("\(Key.self) where there are no fields") }
    return KeyedDecodingContainer(Fields(fields))
  }

  func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
    guard case .list(let items) = tree else { throw TreeError.damaged("a list is missing") }
    return List(items: items)
  }

  func singleValueContainer() -> any SingleValueDecodingContainer { self }

  final class Fields<Key: CodingKey>: KeyedDecodingContainerProtocol {
    private let fields: [Tree.Field]
    /// Where a search begins, since fields are mostly read in the order in which they were written.
    private var next: Int = 0
    var codingPath: [any CodingKey] { [] }
    var allKeys: [Key] { fields.compactMap { Key(stringValue: $0.name) } }

    init(_ fields: [Tree.Field]) { self.fields = fields }

    func contains(_ key: Key) -> Bool { find(key.stringValue) != nil }
    func decodeNil(forKey key: Key) throws -> Bool { try field(key).isNone }
    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
      try field(key).value(as: type)
    }
    func decodeIfPresent<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value? {
      guard let tree = find(key.stringValue), !tree.isNone else { return nil }
      return try tree.value(as: type)
    }
    // The library has a refusal in its place, here and below.
    func decode(_ type: UInt128.Type, forKey key: Key) throws -> UInt128 { try field(key).value(as: type) }

    func nestedContainer<Nested: CodingKey>(
      keyedBy type: Nested.Type,
      forKey key: Key
    ) throws -> KeyedDecodingContainer<Nested> { try TreeDecoder(tree: try field(key)).container(keyedBy: type) }
    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
      try TreeDecoder(tree: try field(key)).unkeyedContainer()
    }
    func superDecoder() throws -> any Decoder { TreeDecoder(tree: find("super") ?? .none) }
    func superDecoder(forKey key: Key) throws -> any Decoder { TreeDecoder(tree: try field(key)) }

    private func field(_ key: Key) throws(TreeError) -> Tree {
      guard let tree = find(key.stringValue) else { throw .damaged("\(key.stringValue) is missing") }
      return tree
    }

    private func find(_ name: String) -> Tree? {
      let isWanted: (Tree.Field) -> Bool = { $0.name == name }
      guard let index = fields[next...].firstIndex(where: isWanted) ?? fields.firstIndex(where: isWanted) else {
        return nil
      }
      next = index + 1
      return fields[index].value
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
    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try next().value(as: type) }
    mutating func decode(_ type: UInt128.Type) throws -> UInt128 { try next().value(as: type) }
    mutating func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type) throws -> KeyedDecodingContainer<Nested>
    {
      try TreeDecoder(tree: try next()).container(keyedBy: type)
    }
    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
      try TreeDecoder(tree: try next()).unkeyedContainer()
    }
    mutating func superDecoder() throws -> any Decoder { TreeDecoder(tree: try next()) }

    private mutating func next() throws(TreeError) -> Tree {
      guard !isAtEnd else { throw .damaged("a list is too short") }
      defer { currentIndex += 1 }
      return items[currentIndex]
    }
  }

}

/// The standard library's scalars decode themselves through these overloads, which need no cast at run time.
extension TreeDecoder: SingleValueDecodingContainer {
  func decodeNil() -> Bool { tree.isNone }
  func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try tree.value(as: type) }

  func decode(_ type: Bool.Type) throws -> Bool {
    guard case .truth(let value) = tree else { throw mismatch(type) }
    return value
  }

  func decode(_ type: String.Type) throws -> String {
    guard case .text(let value) = tree else { throw mismatch(type) }
    return value
  }

  func decode(_ type: Double.Type) throws -> Double {
    guard case .number(let value) = tree else { throw mismatch(type) }
    return value
  }

  func decode(_ type: UInt128.Type) throws -> UInt128 {
    let halves: [UInt64] = try tree.value(as: [UInt64].self)
    guard halves.count == 2 else { throw mismatch(type) }
    return UInt128(halves[0]) << 64 | UInt128(halves[1])
  }

  func decode(_ type: Int.Type) throws -> Int { try integer() }
  func decode(_ type: Int8.Type) throws -> Int8 { try integer() }
  func decode(_ type: Int16.Type) throws -> Int16 { try integer() }
  func decode(_ type: Int32.Type) throws -> Int32 { try integer() }
  func decode(_ type: Int64.Type) throws -> Int64 { try integer() }
  func decode(_ type: UInt.Type) throws -> UInt { try integer() }
  func decode(_ type: UInt8.Type) throws -> UInt8 { try integer() }
  func decode(_ type: UInt16.Type) throws -> UInt16 { try integer() }
  func decode(_ type: UInt32.Type) throws -> UInt32 { try integer() }
  func decode(_ type: UInt64.Type) throws -> UInt64 { try integer() }

  private func integer<Integer: FixedWidthInteger>() throws(TreeError) -> Integer {
    if case .integer(let value) = tree, let exact = Integer(exactly: value) { return exact }
    if case .natural(let value) = tree, let exact = Integer(exactly: value) { return exact }
    throw mismatch(Integer.self)
  }

  private func mismatch(_ type: Any.Type) -> TreeError { .damaged("a value is no \(type)") }
}
