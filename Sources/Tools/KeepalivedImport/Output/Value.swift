// What can stand after a key in Baton's file.

/// A key and its value.
struct Setting: Hashable {
  let key: String
  let value: Value

  init(_ key: String, _ value: Value) {
    (self.key, self.value) = (key, value)
  }

  /// The setting on a line of its own, or on several if it is long.
  func lines(indentation: Int) -> [String] {
    let margin = String(repeating: " ", count: indentation)
    let whole = "\(margin)\(key): \(value.text)"
    guard whole.count > 100 else { return [whole] }
    switch value {
    case .text, .number: return [whole]
    case .mapping(let settings):
      return ["\(margin)\(key):"] + settings.flatMap { $0.lines(indentation: indentation + 2) }
    case .list(let values):
      return ["\(margin)\(key):"] + values.flatMap { $0.item(indentation: indentation + 2) }
    }
  }
}

/// A value. Most fit on one line.
indirect enum Value: Hashable {
  case text(String)
  case number(Int)
  case list([Value])
  case mapping([Setting])

  /// As YAML, in its flow style.
  var text: String {
    switch self {
    case .text(let text): Self.isPlain(text) ? text : Self.quoted(text)
    case .number(let number): "\(number)"
    case .list(let values): "[" + values.map(\.text).joined(separator: ", ") + "]"
    case .mapping(let settings): "{ " + settings.map { "\($0.key): \($0.value.text)" }.joined(separator: ", ") + " }"
    }
  }

  /// An entry of a list that has a line for each.
  fileprivate func item(indentation: Int) -> [String] {
    let dash = String(repeating: " ", count: indentation) + "- "
    guard case .mapping(let settings) = self, dash.count + text.count > 100 else { return [dash + text] }
    let lines = settings.flatMap { $0.lines(indentation: indentation + 2) }
    return [dash + lines[0].dropFirst(dash.count)] + lines.dropFirst()
  }

  /// Whether YAML reads the text as it is, within brackets as well.
  private static func isPlain(_ text: String) -> Bool {
    guard let first = text.first, let last = text.last else { return false }
    let isHarmless = text.utf8.allSatisfy { byte in
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
        UInt8(ascii: "0")...UInt8(ascii: "9"),
        UInt8(ascii: "/"), UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "-"), UInt8(ascii: " "),
        UInt8(ascii: "="):
        true
      default: false
      }
    }
    return isHarmless && first != "-" && first != "=" && first != " " && last != " "
  }

  /// In double quotes, with escapes.
  private static func quoted(_ text: String) -> String {
    var result = "\""
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\"", "\\": result += "\\\(scalar)"
      case "\n": result += "\\n"
      case "\t": result += "\\t"
      case _ where scalar.value < 0x20 || scalar.value == 0x7f:
        result += "\\x" + (scalar.value < 16 ? "0" : "") + String(scalar.value, radix: 16)
      default: result.unicodeScalars.append(scalar)
      }
    }
    return result + "\""
  }
}
