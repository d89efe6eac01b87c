// Text for a page that cannot be anything else than text: what is interpolated is escaped, so that no name, reason or
// message of another host can bring markup into it.

import Base

struct HTML: Hashable, Sendable {
  var text: String

  init(_ pieces: some Sequence<HTML>) { text = pieces.lazy.map(\.text).joined() }

  var isEmpty: Bool { text.isEmpty }
}

extension HTML: ExpressibleByStringInterpolation {
  init(stringLiteral text: String) { self.text = text }
  init(stringInterpolation: StringInterpolation) { text = stringInterpolation.text }

  struct StringInterpolation: StringInterpolationProtocol {
    fileprivate var text = ""

    init(literalCapacity: Int, interpolationCount: Int) { text.reserveCapacity(literalCapacity * 2) }

    mutating func appendLiteral(_ literal: String) { text += literal }

    /// HTML as it is.
    mutating func appendInterpolation(_ html: HTML) { text += html.text }
    mutating func appendInterpolation(_ pieces: [HTML]) { for piece in pieces { text += piece.text } }

    /// Anything else as the text that it is, in an element or in a quoted attribute.
    mutating func appendInterpolation(_ value: some CustomStringConvertible) {
      // A carriage return would also end a line of the event stream.
      let shown: String = printable(value.description, keepingLines: true)
      // All five characters that need an escape lie in these two ranges.
      guard shown.utf8.contains(where: { (0x22...0x27).contains($0) || (0x3c...0x3e).contains($0) }) else {
        return text += shown
      }
      for scalar in shown.unicodeScalars {
        switch scalar {
        case "&": text += "&amp;"
        case "<": text += "&lt;"
        case ">": text += "&gt;"
        case "\"": text += "&quot;"
        case "'": text += "&#39;"
        default: text.unicodeScalars.append(scalar)
        }
      }
    }
  }
}
