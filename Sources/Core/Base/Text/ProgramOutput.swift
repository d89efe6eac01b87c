// The output of a hook, an `exec` probe or a provider may hold a password. Baton quotes it only after
// `exited with status N:`, and that phrase is copied into reasons, causes and events. So output is found by the phrase,
// whatever field it is in.

/// Takes programs' output out of texts, and keeps their exit status.
package enum ProgramOutput {
  private static let phrase: [UInt8] = Array("exited with status ".utf8)

  /// A line of text, up to the output in it.
  package static func removed(fromLine line: [UInt8]) -> [UInt8] { removed(from: line, upTo: nil) }

  /// A cause, up to the output in it.
  package static func removed(from text: String) -> String {
    String(decoding: removed(fromLine: Array(text.utf8)), as: UTF8.self)
  }

  /// JSON whose strings end before the output in them.
  package static func removed(fromJSON json: [UInt8]) -> [UInt8] { removed(from: json, upTo: UInt8(ascii: "\"")) }

  /// Nothing marks the end of the output, so the rest of its text goes with it.
  private static func removed(from bytes: [UInt8], upTo end: UInt8?) -> [UInt8] {
    var kept: [UInt8] = []
    var (isOutput, isEscaped): (Bool, Bool) = (false, false)
    for byte in bytes {
      if isOutput {
        isOutput = isEscaped || byte != end
        isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
      } else {
        isOutput = byte == UInt8(ascii: ":") && endsWithStatus(kept)
      }
      if !isOutput { kept.append(byte) }
    }
    return kept
  }

  private static func endsWithStatus(_ bytes: [UInt8]) -> Bool {
    let digits: ClosedRange<UInt8> = UInt8(ascii: "0")...UInt8(ascii: "9")
    guard let last: Int = bytes.lastIndex(where: { !digits.contains($0) }) else { return false }
    return bytes[...last].reversed().starts(with: phrase.reversed())
  }
}
