// Takes out of a recording what may be secret: arguments of programs, URL queries, `send` texts and VRRP passwords.
//
// The node only ever compares these. So each is replaced by a number, equal ones by the same, and the recording still replays.
// It works on trees, not on typed values, because an agent of another version may have made the recording.

import Trees

/// Replaces the secrets of one recording.
struct Redactor {
  private var numbers: [[UInt8]: Int] = [:]

  /// An encoded value without its secrets; empty if it is damaged.
  mutating func redact(encoded bytes: ArraySlice<UInt8>) -> [UInt8] {
    var reader = TreeReader(bytes)
    guard let tree: Tree = try? reader.tree() else { return [] }
    return Self.bytes(of: redact(tree))
  }

  private mutating func redact(_ tree: Tree) -> Tree {
    switch tree {
    case .list(let items): .list(items.map { redact($0) })
    case .fields(let fields): .fields(fields.map { Tree.Field(name: $0.name, value: redact($0, among: fields)) })
    case .none, .truth, .integer, .natural, .number, .text: tree
    }
  }

  /// A field's neighbour tells it from a dictionary entry that an operator has given the same name.
  private mutating func redact(_ field: Tree.Field, among fields: [Tree.Field]) -> Tree {
    let isBeside = { (name: String) -> Bool in fields.contains { $0.name == name } }
    switch (field.name, field.value) {
    case ("arguments", .list(let words)) where isBeside("user"):
      guard case .text(let program)? = words.first else { break }
      // A path with a space may be a command line that lacks its commas.
      return .list([.text(String(program.prefix { $0 != " " })), .text(mark(for: field.value))])
    case ("path", .text(let path)) where isBeside("method") && path.contains("?"):
      return .text("\(path.prefix { $0 != "?" })?\(mark(for: field.value))")
    case ("send", .list(let bytes)) where isBeside("expect") && !bytes.isEmpty:
      return markBytes(for: field.value)
    case ("password", .fields(let parts)) where parts.map(\.name) == ["bytes"]:
      return .fields([Tree.Field(name: "bytes", value: markBytes(for: field.value))])
    default: break
    }
    return redact(field.value)
  }

  private mutating func mark(for secret: Tree) -> String {
    let key: [UInt8] = Self.bytes(of: secret)
    let number: Int = numbers[key] ?? numbers.count
    numbers[key] = number
    return "#\(number)"
  }

  private mutating func markBytes(for secret: Tree) -> Tree {
    .list(mark(for: secret).utf8.map { .natural(UInt64($0)) })
  }

  private static func bytes(of tree: Tree) -> [UInt8] {
    var writer = TreeWriter()
    writer.write(tree)
    return writer.bytes
  }
}
