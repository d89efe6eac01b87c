// A value taken apart, and the bytes for it. Names of fields are written once and referred to by number from then on,
// so that a thousand groups do not cost a thousand times their names. Flight recordings and the packed answers of the
// control socket use these bytes, and other releases read both, so the format must not change.

import Base

/// What a value is made of.
package enum Tree {
  case none
  case truth(Bool)
  case integer(Int64)
  case natural(UInt64)
  case number(Double)
  case text(String)
  case fields([Field])
  case list([Tree])

  package struct Field {
    package let name: String
    package let value: Tree

    package init(name: String, value: Tree) { (self.name, self.value) = (name, value) }
  }

  fileprivate enum Tag: UInt8 {
    case none, no, yes, integer, natural, number, text, fields, list
  }
}

/// Why bytes are no tree, or why a tree is not of the expected type.
package enum TreeError: Error, Hashable, CustomStringConvertible {
  case damaged(String)

  package var description: String {
    switch self {
    case .damaged(let what): "it is damaged: \(what)"
    }
  }
}

/// Writes numbers of any size in as few bytes as they need (LEB128), and trees.
package struct TreeWriter {
  package var bytes: [UInt8] = []
  private var numbers: [String: Int] = [:]
  private var names: [String] = []
  /// The number after the last one written. Objects of one type repeat their names in order, so this saves most hashing.
  private var expected: Int = 0

  package init() {}

  package mutating func write(_ value: UInt64) { bytes.append(varint: value) }

  /// A number of either sign; small ones take little room.
  package mutating func write(_ value: Int64) { write(UInt64(bitPattern: value << 1 ^ value >> 63)) }

  /// Bytes with their count.
  package mutating func write(_ content: some Collection<UInt8>) {
    write(UInt64(content.count))
    bytes += content
  }

  package mutating func write(_ tree: Tree) {
    switch tree {
    case .none: write(tag: .none)
    case .truth(let value): write(tag: value ? .yes : .no)
    case .integer(let value):
      write(tag: .integer)
      write(value)
    case .natural(let value):
      write(tag: .natural)
      write(value)
    case .number(let value):
      write(tag: .number)
      write(value.bitPattern)
    case .text(let text):
      write(tag: .text)
      write(text.utf8)
    case .fields(let fields):
      write(tag: .fields)
      write(UInt64(fields.count))
      for field in fields {
        write(name: field.name)
        write(field.value)
      }
    case .list(let items):
      write(tag: .list)
      write(UInt64(items.count))
      for item in items { write(item) }
    }
  }

  private mutating func write(tag: Tree.Tag) { bytes.append(tag.rawValue) }

  private mutating func write(name: String) {
    let isExpected: Bool = expected < names.count && names[expected] == name
    // The next unused number says that the name follows.
    let number: Int = isExpected ? expected : numbers[name] ?? names.count
    expected = number + 1
    write(UInt64(number))
    guard number == names.count else { return }
    write(name.utf8)
    numbers[name] = number
    names.append(name)
  }
}

/// Reads what `TreeWriter` has written.
package struct TreeReader {
  private var rest: ArraySlice<UInt8>
  private var names: [String] = []
  private let edit: (String) -> String

  /// - Parameter edit: Changes each text of a tree as it is read.
  package init(_ bytes: ArraySlice<UInt8>, editingTexts edit: @escaping (String) -> String = { $0 }) {
    (rest, self.edit) = (bytes, edit)
  }

  package var isAtEnd: Bool { rest.isEmpty }

  package mutating func byte() throws(TreeError) -> UInt8 {
    guard let byte = rest.popFirst() else { throw .damaged("it ends too early") }
    return byte
  }

  package mutating func natural() throws(TreeError) -> UInt64 {
    let isShort: Bool = rest.count < 10
    if let value = rest.takeVarint() { return value }
    throw .damaged(isShort ? "it ends too early" : "a number has too many digits")
  }

  package mutating func integer() throws(TreeError) -> Int64 {
    let value = try natural()
    return Int64(bitPattern: value >> 1) ^ -Int64(bitPattern: value & 1)
  }

  package mutating func content() throws(TreeError) -> ArraySlice<UInt8> {
    let count = try natural()
    guard let content = rest.take(Int(clamping: count)) else { throw .damaged("it ends too early") }
    return content
  }

  /// Several times as deep as the state of a node, and far from the end of the stack.
  private static let deepest = 100

  package mutating func tree(depth: Int = 0) throws(TreeError) -> Tree {
    guard depth < Self.deepest else { throw .damaged("a value is nested too deeply") }
    guard let tag = Tree.Tag(rawValue: try byte()) else { throw .damaged("an unknown kind of value") }
    switch tag {
    case .none: return .none
    case .no: return .truth(false)
    case .yes: return .truth(true)
    case .integer: return .integer(try integer())
    case .natural: return .natural(try natural())
    case .number: return .number(Double(bitPattern: try natural()))
    case .text: return .text(edit(String(decoding: try content(), as: UTF8.self)))
    case .fields:
      let count: UInt64 = try natural()
      var fields: [Tree.Field] = []
      // The count may be damaged, so it is not trusted with much memory.
      fields.reserveCapacity(Int(min(count, 64)))
      for _ in 0..<count { fields.append(Tree.Field(name: try name(), value: try tree(depth: depth + 1))) }
      return .fields(fields)
    case .list:
      var items: [Tree] = []
      for _ in 0..<(try natural()) { items.append(try tree(depth: depth + 1)) }
      return .list(items)
    }
  }

  private mutating func name() throws(TreeError) -> String {
    let number = try natural()
    if number < names.count { return names[Int(number)] }
    guard number == names.count else { throw .damaged("an unknown name") }
    names.append(String(decoding: try content(), as: UTF8.self))
    return names[names.count - 1]
  }
}
