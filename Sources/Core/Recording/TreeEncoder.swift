// Converts any Encodable value into a `Tree`.

/// Encodes a value as a tree of its fields.
func tree(of value: some Encodable) throws -> Tree {
  if let leaf = Tree(leaf: value) { return leaf }
  let encoder = TreeEncoder()
  try value.encode(to: encoder)
  return encoder.slot.tree
}

extension Tree {
  /// Converts a scalar; nil for a value that has fields or elements.
  fileprivate init?<Value>(leaf value: Value) {
    switch Value.self {
    case is Bool.Type: self = (value as? Bool).map(Tree.truth) ?? .none
    case is String.Type: self = (value as? String).map(Tree.text) ?? .none
    case is Double.Type: self = (value as? Double).map(Tree.number) ?? .none
    case is Int.Type, is Int8.Type, is Int16.Type, is Int32.Type, is Int64.Type:
      self = (value as? any BinaryInteger).map { .integer(Int64(truncatingIfNeeded: $0)) } ?? .none
    case is UInt.Type, is UInt8.Type, is UInt16.Type, is UInt32.Type, is UInt64.Type:
      self = (value as? any BinaryInteger).map { .natural(UInt64(truncatingIfNeeded: $0)) } ?? .none
    case is UInt128.Type:
      let number = value as? UInt128 ?? 0
      self = .list([.natural(UInt64(truncatingIfNeeded: number >> 64)), .natural(UInt64(truncatingIfNeeded: number))])
    default: return nil
    }
  }
}

/// A mutable node that collects the fields or elements of one value while it is encoded.
private final class Slot {
  private enum Content {
    case tree(Tree)
    case fields([(name: String, slot: Slot)])
    case list([Slot])
  }

  private var content: Content

  init(_ tree: Tree = .none) { content = .tree(tree) }

  var tree: Tree {
    switch content {
    case .tree(let tree): tree
    case .fields(let fields): .fields(fields.map { Tree.Field(name: $0.name, value: $0.slot.tree) })
    case .list(let items): .list(items.map(\.tree))
    }
  }

  var count: Int { if case .list(let items) = content { items.count } else { 0 } }

  func set(_ tree: Tree) { content = .tree(tree) }

  func beFields() { if case .fields = content {} else { content = .fields([]) } }
  func beList() { if case .list = content {} else { content = .list([]) } }

  func add(_ name: String, _ slot: Slot) {
    guard case .fields(var fields) = content else { return }
    // Dropping this reference lets `append` work in place instead of copying the array.
    content = .tree(.none)
    fields.append((name, slot))
    content = .fields(fields)
  }

  func add(_ slot: Slot) {
    guard case .list(var items) = content else { return }
    content = .tree(.none)
    items.append(slot)
    content = .list(items)
  }
}

private struct TreeEncoder: Encoder {
  let slot: Slot
  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  init(_ slot: Slot = Slot()) { self.slot = slot }

  func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    slot.beFields()
    return KeyedEncodingContainer(Fields(slot: slot))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer {
    slot.beList()
    return List(slot: slot)
  }

  func singleValueContainer() -> any SingleValueEncodingContainer { Single(slot: slot) }

  struct Fields<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let slot: Slot
    var codingPath: [any CodingKey] { [] }

    func encodeNil(forKey key: Key) { slot.add(key.stringValue, Slot()) }
    func encode(_ value: some Encodable, forKey key: Key) throws {
      slot.add(key.stringValue, Slot(try tree(of: value)))
    }
    // The standard library's default for UInt128 throws, so each container overrides it.
    func encode(_ value: UInt128, forKey key: Key) throws { slot.add(key.stringValue, Slot(try tree(of: value))) }

    func nestedContainer<Nested: CodingKey>(
      keyedBy type: Nested.Type,
      forKey key: Key
    ) -> KeyedEncodingContainer<Nested> { inner(key.stringValue).container(keyedBy: type) }
    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
      inner(key.stringValue).unkeyedContainer()
    }
    func superEncoder() -> any Encoder { inner("super") }
    func superEncoder(forKey key: Key) -> any Encoder { inner(key.stringValue) }

    private func inner(_ name: String) -> TreeEncoder {
      let inner = TreeEncoder()
      slot.add(name, inner.slot)
      return inner
    }
  }

  struct List: UnkeyedEncodingContainer {
    let slot: Slot
    var codingPath: [any CodingKey] { [] }
    var count: Int { slot.count }

    func encodeNil() { slot.add(Slot()) }
    func encode(_ value: some Encodable) throws { slot.add(Slot(try tree(of: value))) }
    func encode(_ value: UInt128) throws { slot.add(Slot(try tree(of: value))) }

    func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type) -> KeyedEncodingContainer<Nested> {
      inner().container(keyedBy: type)
    }
    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { inner().unkeyedContainer() }
    func superEncoder() -> any Encoder { inner() }

    private func inner() -> TreeEncoder {
      let inner = TreeEncoder()
      slot.add(inner.slot)
      return inner
    }
  }

  struct Single: SingleValueEncodingContainer {
    let slot: Slot
    var codingPath: [any CodingKey] { [] }

    func encodeNil() { slot.set(.none) }
    func encode(_ value: some Encodable) throws { slot.set(try tree(of: value)) }
    func encode(_ value: UInt128) throws { slot.set(try tree(of: value)) }
  }
}
