// Converts any Encodable value into a `Tree`.

extension Tree {
  /// Encodes a value as a tree of its fields.
  package init(of value: some Encodable) throws {
    if let leaf = Tree(leaf: value) {
      self = leaf
    } else {
      let encoder = TreeEncoder()
      try value.encode(to: encoder)
      self = encoder.tree
    }
  }

  /// Converts a scalar; nil for a value that has fields or elements.
  private init?<Value>(leaf value: Value) {
    // A cast that fails is slow, so the types are compared first.
    @inline(__always) func cast<Leaf>(_: Leaf.Type) -> Leaf? { Value.self == Leaf.self ? value as? Leaf : nil }
    if let truth = cast(Bool.self) {
      self = .truth(truth)
    } else if let text = cast(String.self) {
      self = .text(text)
    } else if let number = cast(Double.self) {
      self = .number(number)
    } else if let integer = cast(Int64.self) ?? cast(Int.self).map(Int64.init) ?? cast(Int32.self).map(Int64.init) {
      self = .integer(integer)
    } else if let integer = cast(Int16.self) ?? cast(Int8.self).map(Int16.init) {
      self = .integer(Int64(integer))
    } else if let natural = cast(UInt64.self) ?? cast(UInt.self).map(UInt64.init) ?? cast(UInt32.self).map(UInt64.init)
    {
      self = .natural(natural)
    } else if let natural = cast(UInt16.self) ?? cast(UInt8.self).map(UInt16.init) {
      self = .natural(UInt64(natural))
    } else if let wide = cast(UInt128.self) {
      self = .list([.natural(UInt64(truncatingIfNeeded: wide >> 64)), .natural(UInt64(truncatingIfNeeded: wide))])
    } else {
      return nil
    }
  }
}

/// Collects the fields or elements of one value while it is encoded.
private final class TreeEncoder: Encoder {
  private enum Shape {
    case single(Tree)
    case fields, list
  }

  private var shape: Shape = .single(.none)
  /// The elements of a list have no names.
  private var parts: [Tree.Field] = []
  /// Nested containers are filled after they have got their place in `parts`.
  private var nested: [(place: Int, encoder: TreeEncoder)] = []

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  var tree: Tree {
    var parts: [Tree.Field] = parts
    for (place, encoder) in nested { parts[place] = Tree.Field(name: parts[place].name, value: encoder.tree) }
    return switch shape {
    case .single(let tree): tree
    case .fields: .fields(parts)
    case .list: .list(parts.map(\.value))
    }
  }

  func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    shape = .fields
    return KeyedEncodingContainer(Fields(encoder: self))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer {
    shape = .list
    return List(encoder: self)
  }

  func singleValueContainer() -> any SingleValueEncodingContainer { Single(encoder: self) }

  private func add(_ tree: Tree, named name: String = "") { parts.append(Tree.Field(name: name, value: tree)) }

  private func inner(named name: String = "") -> TreeEncoder {
    let inner = TreeEncoder()
    nested.append((parts.count, inner))
    add(.none, named: name)
    return inner
  }

  private struct Fields<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let encoder: TreeEncoder
    var codingPath: [any CodingKey] { [] }

    func encodeNil(forKey key: Key) { encoder.add(.none, named: key.stringValue) }
    func encode(_ value: some Encodable, forKey key: Key) throws {
      encoder.add(try Tree(of: value), named: key.stringValue)
    }
    // The standard library's default for UInt128 throws, so each container overrides it.
    func encode(_ value: UInt128, forKey key: Key) throws { encoder.add(try Tree(of: value), named: key.stringValue) }

    func nestedContainer<Nested: CodingKey>(
      keyedBy type: Nested.Type,
      forKey key: Key
    ) -> KeyedEncodingContainer<Nested> { superEncoder(forKey: key).container(keyedBy: type) }
    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
      superEncoder(forKey: key).unkeyedContainer()
    }
    func superEncoder() -> any Encoder { encoder.inner(named: "super") }
    func superEncoder(forKey key: Key) -> any Encoder { encoder.inner(named: key.stringValue) }
  }

  private struct List: UnkeyedEncodingContainer {
    let encoder: TreeEncoder
    var codingPath: [any CodingKey] { [] }
    var count: Int { encoder.parts.count }

    func encodeNil() { encoder.add(.none) }
    func encode(_ value: some Encodable) throws { encoder.add(try Tree(of: value)) }
    func encode(_ value: UInt128) throws { encoder.add(try Tree(of: value)) }

    func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type) -> KeyedEncodingContainer<Nested> {
      superEncoder().container(keyedBy: type)
    }
    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { superEncoder().unkeyedContainer() }
    func superEncoder() -> any Encoder { encoder.inner() }
  }

  private struct Single: SingleValueEncodingContainer {
    let encoder: TreeEncoder
    var codingPath: [any CodingKey] { [] }

    func encodeNil() { encoder.shape = .single(.none) }
    func encode(_ value: some Encodable) throws { encoder.shape = .single(try Tree(of: value)) }
    func encode(_ value: UInt128) throws { encoder.shape = .single(try Tree(of: value)) }
  }
}
