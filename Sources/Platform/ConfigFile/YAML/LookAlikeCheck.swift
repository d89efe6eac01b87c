// Characters that were pasted from a web page or a word processor. YAML takes a no-break space or a curly quote for part of
// a text, so the file either means something else or fails somewhere else. This reads the lines and not the tree, because
// often there is no tree. They are warnings: a probe may really look for such a text.

import Base

/// Finds look-alike characters outside comments.
struct LookAlikeCheck {
  let diagnostics: DiagnosticCollector

  private struct Find {
    let character: Located<LookAlike>
    /// Whether it is unlikely to be meant, even if the file is valid.
    let isSuspicious: Bool
  }

  /// Warns once for each kind of character.
  func check(_ utf8: [UInt8]) {
    var kinds: [String: (first: Located<LookAlike>, lines: [Int])] = [:]
    var offset = 0
    var start = 0
    var line = 1
    var isASCII = true
    while offset <= utf8.count {
      let byte: UInt8 = offset < utf8.count ? utf8[offset] : 0x0a
      if byte > 0x7f { isASCII = false }
      offset += 1
      guard byte == 0x0a else { continue }
      if !isASCII, let find = Self.find(in: String(decoding: utf8[start..<offset - 1], as: UTF8.self), line: line) {
        if find.isSuspicious {
          kinds[find.character.value.name, default: (find.character, [])].lines.append(line)
        } else {
          diagnostics.suspects[line] = find.character
        }
      }
      start = offset
      line += 1
      isASCII = true
    }
    for kind in kinds.values { warn(of: kind.first, others: kind.lines.dropFirst()) }
  }

  private func warn(of first: Located<LookAlike>, others: ArraySlice<Int>) {
    let listed: String = others.prefix(10).map { "\($0)" }.joined(separator: ", ")
    let more: String = others.count > 10 ? " and \(others.count - 10) more" : ""
    let also: String = others.isEmpty ? "" : " (also in \(others.count == 1 ? "line" : "lines") \(listed)\(more))"
    let digits = String(0x10000 + first.value.scalar.value, radix: 16)
    let escape: String = "\\u" + digits.dropFirst()
    diagnostics.warning(
      at: first.position,
      "this is \(first.value), which YAML does not treat like the character it resembles\(also)",
      "\(first.value.suggestion); if it is meant, write `\(escape)` in double quotes"
    )
  }

  /// The first suspicious character of a line, or else its first look-alike.
  private static func find(in text: String, line: Int) -> Find? {
    var harmless: Find?
    var previous: Unicode.Scalar = " "
    var lastVisible: Unicode.Scalar = ":"
    var quote: Unicode.Scalar?
    var isEscaped = false
    for (index, scalar) in text.unicodeScalars.enumerated() {
      let isAfterBlank = previous == " " || previous == "\t"
      let beginsValue: Bool = quote == nil && ":-[{,".unicodeScalars.contains(lastVisible)
      if quote == nil, scalar == "#", isAfterBlank { break }
      if let character = LookAlike(scalar) {
        let isBlank = ["", " ", "\n"].contains(character.replacement)
        // Full-width punctuation belongs in Chinese or Japanese text, but not after ASCII.
        let isMisplaced: Bool = quote == nil && previous.isASCII && character.isFullWidth
        let find = Find(
          character: Located(value: character, position: SourcePosition(line: line, column: index + 1)),
          isSuspicious: isBlank || beginsValue || isMisplaced
        )
        if find.isSuspicious { return find }
        harmless = harmless ?? find
      }
      if scalar == quote, !isEscaped {
        quote = nil
      } else if quote == nil, scalar == "\"" || scalar == "'", beginsValue || previous == scalar {
        quote = scalar
      }
      isEscaped = quote == "\"" && scalar == "\\" && !isEscaped
      previous = scalar
      if scalar != " ", scalar != "\t" { lastVisible = scalar }
    }
    return harmless
  }
}
