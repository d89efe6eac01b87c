// Writes a tree as JSON. The text is that of Foundation's JSONEncoder with sorted keys and unescaped slashes, which
// takes several times as long for the status of many groups.

/// JSON has no form for an infinite number, or for NaN.
package struct NonFiniteNumber: Error, CustomStringConvertible {
  let number: Double
  /// The innermost key.
  let key: String

  package var description: String { "\(number) has no JSON form in \"\(key)\"" }
}

extension Tree {
  /// Whether all its numbers are finite.
  package var hasJSONForm: Bool {
    switch self {
    case .number(let value): value.isFinite
    case .fields(let fields): fields.allSatisfy { $0.value.hasJSONForm }
    case .list(let items): items.allSatisfy { $0.hasJSONForm }
    case .none, .truth, .integer, .natural, .text: true
    }
  }

  /// The JSON in UTF-8, with sorted keys and without a final newline.
  package func json(isIndented: Bool) throws(NonFiniteNumber) -> [UInt8] {
    var writer = JSONWriter(isIndented: isIndented)
    try writer.write(self, under: "", depth: 0)
    return writer.bytes
  }
}

private struct JSONWriter {
  let isIndented: Bool
  private(set) var bytes: [UInt8] = []
  /// The last object of each size, with its sorted positions. Most objects have the keys of an earlier one.
  private var orders: [Int: (fields: [Tree.Field], places: [Int])] = [:]

  init(isIndented: Bool) { self.isIndented = isIndented }

  mutating func write(_ tree: Tree, under key: String, depth: Int) throws(NonFiniteNumber) {
    switch tree {
    case .none: append("null")
    case .truth(let value): append(value ? "true" : "false")
    case .integer(let value): append(value.description)
    case .natural(let value): append(value.description)
    case .number(let value):
      guard value.isFinite else { throw NonFiniteNumber(number: value, key: key) }
      let text: String = value.description
      bytes += text.utf8.dropLast(text.hasSuffix(".0") ? 2 : 0)
    case .text(let text): append(quoted: text)
    case .fields(let fields):
      append("{")
      for (index, place) in order(of: fields).enumerated() {
        beginPart(index, depth: depth + 1)
        append(quoted: fields[place].name)
        append(isIndented ? " : " : ":")
        try write(fields[place].value, under: fields[place].name, depth: depth + 1)
      }
      end(with: "}", isEmpty: fields.isEmpty, depth: depth)
    case .list(let items):
      append("[")
      for (index, item) in items.enumerated() {
        beginPart(index, depth: depth + 1)
        try write(item, under: key, depth: depth + 1)
      }
      end(with: "]", isEmpty: items.isEmpty, depth: depth)
    }
  }

  private mutating func order(of fields: [Tree.Field]) -> [Int] {
    if let last = orders[fields.count], fields.indices.allSatisfy({ last.fields[$0].name == fields[$0].name }) {
      return last.places
    }
    let places: [Int] = fields.indices.sorted { fields[$0].name < fields[$1].name }
    orders[fields.count] = (fields, places)
    return places
  }

  private mutating func beginPart(_ index: Int, depth: Int) {
    if index > 0 { bytes.append(UInt8(ascii: ",")) }
    breakLine(depth: depth)
  }

  private mutating func end(with bracket: String, isEmpty: Bool, depth: Int) {
    if isEmpty { breakLine(depth: 0) }
    breakLine(depth: depth)
    append(bracket)
  }

  private mutating func breakLine(depth: Int) {
    guard isIndented else { return }
    bytes.append(UInt8(ascii: "\n"))
    bytes += repeatElement(UInt8(ascii: " "), count: 2 * depth)
  }

  private mutating func append(_ text: String) {
    var text: String = text
    text.withUTF8 { bytes += $0 }
  }

  private mutating func append(quoted text: String) {
    var text: String = text
    bytes.append(UInt8(ascii: "\""))
    text.withUTF8 { (utf8: UnsafeBufferPointer<UInt8>) in
      var rest: Slice<UnsafeBufferPointer<UInt8>> = utf8[...]
      while let index = rest.firstIndex(where: { $0 < 0x20 || $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\") }) {
        bytes += UnsafeBufferPointer(rebasing: rest[..<index])
        append(Self.escape(of: rest[index]))
        rest = rest[(index + 1)...]
      }
      bytes += UnsafeBufferPointer(rebasing: rest)
    }
    bytes.append(UInt8(ascii: "\""))
  }

  private static func escape(of byte: UInt8) -> String {
    switch Unicode.Scalar(byte) {
    case "\"": #"\""#
    case "\\": #"\\"#
    case "\u{8}": #"\b"#
    case "\u{c}": #"\f"#
    case "\n": #"\n"#
    case "\r": #"\r"#
    case "\t": #"\t"#
    default: (byte < 0x10 ? #"\u000"# : #"\u00"#) + String(byte, radix: 16)
    }
  }
}
