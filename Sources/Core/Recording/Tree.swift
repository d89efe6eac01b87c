// A value taken apart, and the bytes for it. Names of fields are written once and referred to by number from then on,
// so that a thousand groups do not cost a thousand times their names.

import Base

/// What a value is made of.
enum Tree {
  case none
  case truth(Bool)
  case integer(Int64)
  case natural(UInt64)
  case number(Double)
  case text(String)
  case fields([Field])
  case list([Tree])

  struct Field {
    let name: String
    let value: Tree
  }

  fileprivate enum Tag: UInt8 {
    case none, no, yes, integer, natural, number, text, fields, list
  }
}

/// Why bytes are no recording.
package enum RecordingError: Error, Hashable, CustomStringConvertible {
  case damaged(String)
  /// Another version of this software has made it, whose state has other parts.
  case version(String)

  package var description: String {
    switch self {
    case .damaged(let what): "it is damaged: \(what)"
    case .version(let version): "it was made by version \(version), and only that one can read it"
    }
  }
}

/// Writes numbers of any size in as few bytes as they need (LEB128), and trees.
struct TreeWriter {
  var bytes: [UInt8] = []
  private var names: [String: UInt64] = [:]

  mutating func write(_ value: UInt64) { bytes.append(varint: value) }

  /// A number of either sign; small ones take little room.
  mutating func write(_ value: Int64) { write(UInt64(bitPattern: value << 1 ^ value >> 63)) }

  /// Bytes with their count.
  mutating func write(_ content: some Collection<UInt8>) {
    write(UInt64(content.count))
    bytes += content
  }

  mutating func write(_ tree: Tree) {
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
      write(Array(text.utf8))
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
    if let number = names[name] { return write(number) }
    // The next number says that the name follows.
    write(UInt64(names.count))
    write(Array(name.utf8))
    names[name] = UInt64(names.count)
  }
}

/// Reads what `TreeWriter` has written.
struct TreeReader {
  private var rest: ArraySlice<UInt8>
  private var names: [String] = []

  init(_ bytes: ArraySlice<UInt8>) { rest = bytes }

  var isAtEnd: Bool { rest.isEmpty }

  mutating func byte() throws(RecordingError) -> UInt8 {
    guard let byte = rest.popFirst() else { throw .damaged("it ends too early") }
    return byte
  }

  mutating func natural() throws(RecordingError) -> UInt64 {
    let isShort: Bool = rest.count < 10
    if let value = rest.takeVarint() { return value }
    throw .damaged(isShort ? "it ends too early" : "a number has too many digits")
  }

  mutating func integer() throws(RecordingError) -> Int64 {
    let value = try natural()
    return Int64(bitPattern: value >> 1) ^ -Int64(bitPattern: value & 1)
  }

  mutating func content() throws(RecordingError) -> ArraySlice<UInt8> {
    let count = try natural()
    guard let content = rest.take(Int(clamping: count)) else { throw .damaged("it ends too early") }
    return content
  }

  /// Several times as deep as the state of a node, and far from the end of the stack.
  private static let deepest = 100

  mutating func tree(depth: Int = 0) throws(RecordingError) -> Tree {
    guard depth < Self.deepest else { throw .damaged("a value is nested too deeply") }
    guard let tag = Tree.Tag(rawValue: try byte()) else { throw .damaged("an unknown kind of value") }
    switch tag {
    case .none: return .none
    case .no: return .truth(false)
    case .yes: return .truth(true)
    case .integer: return .integer(try integer())
    case .natural: return .natural(try natural())
    case .number: return .number(Double(bitPattern: try natural()))
    case .text: return .text(String(decoding: try content(), as: UTF8.self))
    case .fields:
      var fields: [Tree.Field] = []
      for _ in 0..<(try natural()) { fields.append(Tree.Field(name: try name(), value: try tree(depth: depth + 1))) }
      return .fields(fields)
    case .list:
      var items: [Tree] = []
      for _ in 0..<(try natural()) { items.append(try tree(depth: depth + 1)) }
      return .list(items)
    }
  }

  private mutating func name() throws(RecordingError) -> String {
    let number = try natural()
    if number < names.count { return names[Int(number)] }
    guard number == names.count else { throw .damaged("an unknown name") }
    names.append(String(decoding: try content(), as: UTF8.self))
    return names[names.count - 1]
  }
}
