// Quotes users' text for shell commands.

/// A word that a POSIX shell reads as exactly this text.
package func shellWord(_ text: String) -> String {
  let isPlain: Bool = text.utf8.allSatisfy { (byte: UInt8) -> Bool in
    switch Unicode.Scalar(byte) {
    case "a"..."z", "A"..."Z", "0"..."9", "/", ".", "_", "-", "=", ":", ",", "+", "@", "%": true
    default: false
    }
  }
  guard text.isEmpty || !isPlain else { return text }
  return "'" + escaping(text) { $0 == UInt8(ascii: "'") ? "'\\''" : nil } + "'"
}

/// Quotes a word for bash so that it stays on one line: control characters become escapes.
package func shellWord(onOneLine text: String) -> String {
  escaping(shellWord(text)) { $0 < 0x20 || $0 == 0x7f ? "'$'\\x\(String($0, radix: 16))''" : nil }
}

/// Goes by bytes, because a word may be a whole file.
private func escaping(_ text: String, with escape: (UInt8) -> String?) -> String {
  var bytes: [UInt8] = []
  for byte in text.utf8 {
    if let replacement = escape(byte) { bytes += replacement.utf8 } else { bytes.append(byte) }
  }
  return String(decoding: bytes, as: UTF8.self)
}

/// Quotes a path, and prefixes `./` if a command could mistake it for an option.
package func shellWord(path: String) -> String { shellWord(path.hasPrefix("-") ? "./" + path : path) }
