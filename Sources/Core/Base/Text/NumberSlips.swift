// Numbers as other locales and spreadsheets write them. Each has two readings, so it is refused by name and not
// guessed.

/// Explains why a number or an address could not be read.
package enum NumberSlips {
  /// `0,5s`, or `1,000`, which is one or a thousand; nil for any other text.
  package static func comma(in text: String) -> UnreadableText? {
    let whole: Substring = text.prefix(while: isDigit)
    let rest: Substring = text.dropFirst(whole.count)
    let fraction: Substring = rest.dropFirst().prefix(while: isDigit)
    guard !whole.isEmpty, rest.first == ",", !fraction.isEmpty else { return nil }
    let decimal: String = quoted("\(whole).\(rest.dropFirst())")
    return UnreadableText(
      "\(quoted(text)) has a comma in its number",
      fraction.count == 3 && whole != "0"
        ? "write \(quoted("\(whole)\(rest.dropFirst())")) without the thousands separator, or \(decimal) with a decimal point"
        : "write \(decimal), with a decimal point"
    )
  }

  /// `192.0.2.011`, which inet_aton(3) reads as 192.0.2.9; nil unless the zeros are all that is wrong.
  package static func leadingZeros(inAddress text: String) -> UnreadableText? {
    let parts: [Substring] = text.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.allSatisfy({ $0.allSatisfy(isDigit) }) else { return nil }
    let plain: String = parts.map { UInt8($0).map { "\($0)" } ?? "" }.joined(separator: ".")
    guard plain != text, IPAddress(plain) != nil else { return nil }
    return UnreadableText(
      "\(quoted(text)) has leading zeros, which some programs read as octal",
      "write \(quoted(plain)) if it is decimal"
    )
  }

  private static func isDigit(_ character: Character) -> Bool { character.isASCII && character.isNumber }
}
