// Regular expressions: the operator writes the pattern, and a probed service the text.

import Health
import Protocols

enum Patterns {
  /// The first line is the pattern, and the rest the text. Promises that it makes no difference when the text comes byte by
  /// byte, and that a pattern finds the same when it is one of two equal alternatives.
  static func feed(_ bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard let end = bytes.firstIndex(of: UInt8(ascii: "\n")),
      let pattern = try? Pattern(String(decoding: bytes[..<end], as: UTF8.self))
    else { return false }
    let text = bytes[(end + 1)...]
    let isFound = pattern.isFound(in: text)
    var search = PatternSearch(for: pattern)
    for byte in text { search.feed([byte]) }
    search.finish()
    try promise(search.isFound == isFound, "\(pattern.text) finds something else byte by byte")
    // Twice as much may be too much.
    if let twice = try? Pattern("(\(pattern.text))|(\(pattern.text))") {
      try promise(twice.isFound(in: text) == isFound, "\(twice.text) finds something else than \(pattern.text)")
    }
    return true
  }
}
