// Web pages, word processors and CJK input methods replace ASCII by characters that look the same. A message that only
// quotes such a text shows something that seems right, so it has to name the character.

/// A character that looks like ASCII, or like nothing, and is something else.
package struct LookAlike: Hashable, Sendable, CustomStringConvertible {
  package let scalar: Unicode.Scalar
  /// The name with its article: "a no-break space".
  package let name: String
  /// The ASCII that it looks like; empty when it is invisible.
  package let replacement: String

  /// Nil for any other character.
  package init?(_ scalar: Unicode.Scalar) {
    guard !scalar.isASCII, let known = Self.identify(scalar.value) else { return nil }
    self.scalar = scalar
    name = known.name
    replacement = known.replacement
  }

  /// Whether it is a form that Chinese and Japanese text uses.
  package var isFullWidth: Bool {
    switch scalar.value {
    case 0x3000, 0x3002, 0xff01...0xff5e: true
    default: false
    }
  }

  /// Returns the first look-alike in a text.
  package static func first(in text: some StringProtocol) -> LookAlike? {
    for scalar in text.unicodeScalars {
      if let found = LookAlike(scalar) { return found }
    }
    return nil
  }

  /// "a no-break space (U+00A0)".
  package var description: String {
    let digits = String(scalar.value, radix: 16, uppercase: true)
    return "\(name) (U+\(String(repeating: "0", count: max(0, 4 - digits.count)))\(digits))"
  }

  /// The way out: "replace it with a plain space".
  package var suggestion: String {
    switch replacement {
    case "": "remove it"
    case " ": "replace it with a plain space"
    case "\n": "replace it with a line break"
    default: "replace it with \(quoted(replacement))"
    }
  }

  private static func identify(_ value: UInt32) -> (name: String, replacement: String)? {
    switch value {
    case 0xa0, 0x2007, 0x202f: ("a no-break space", " ")
    case 0x2000...0x200a, 0x205f: ("a typographic space", " ")
    case 0x3000: ("a full-width space", " ")
    case 0x200b...0x200d, 0x2060: ("a zero-width character", "")
    case 0x200e, 0x200f, 0x202a...0x202e, 0x2066...0x2069: ("an invisible direction mark", "")
    case 0xad: ("a soft hyphen", "")
    case 0xfeff: ("a byte order mark", "")
    case 0x85, 0x2028, 0x2029: ("a Unicode line separator", "\n")
    case 0x2018...0x201b, 0x2032: ("a curly quote", "'")
    case 0x201c...0x201f, 0x2033: ("a curly quote", "\"")
    case 0xab, 0xbb: ("an angle quote", "\"")
    case 0x2010...0x2015, 0x2212: ("a typographic dash", "-")
    case 0x2026: ("an ellipsis", "...")
    case 0x3002: ("a full-width full stop", ".")
    case 0xff01...0xff5e: ("a full-width character", String(Unicode.Scalar(UInt8(value - 0xfee0))))
    default: nil
    }
  }
}
