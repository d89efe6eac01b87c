// A terminal obeys control characters, so text from files, programs and other hosts must not bring any to it.

/// The text with its control characters written as escapes. They have JSON's form, `\u001b`, so JSON keeps its meaning.
///
/// - Parameter keepingLines: Whether line feeds and tabs stay.
package func printable(_ text: String, keepingLines: Bool = false) -> String {
  let isLayout = { (value: UInt32) -> Bool in keepingLines && (value == 0x0a || value == 0x09) }
  if text.utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7f || isLayout(UInt32($0)) }) { return text }
  var result: String = ""
  for scalar in text.unicodeScalars {
    switch scalar.value {
    // C0, DEL and C1; Unicode's line separators; and what changes the direction of the text that follows.
    case 0..<0x20, 0x7f...0x9f, 0x2028...0x202e, 0x2066...0x2069:
      guard !isLayout(scalar.value) else { fallthrough }
      let digits = String(scalar.value, radix: 16)
      result += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
    default: result.unicodeScalars.append(scalar)
    }
  }
  return result
}
