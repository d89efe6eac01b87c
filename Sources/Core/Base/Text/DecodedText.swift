// The one place where the bytes of a file that a person wrote become text. Notepad adds a byte order mark, PowerShell's
// `>` writes UTF-16, and both end lines with CR LF: none of that changes what the file says.

/// The text of a file as UTF-8, with line feeds and without byte order marks.
package struct DecodedText: Hashable, Sendable {
  /// How a file was saved.
  package enum Encoding: String, CaseIterable, Hashable, Sendable {
    // UTF-32LE comes first because its byte order mark begins with that of UTF-16LE.
    case utf32LittleEndian = "UTF-32LE"
    case utf32BigEndian = "UTF-32BE"
    case utf16LittleEndian = "UTF-16LE"
    case utf16BigEndian = "UTF-16BE"
    case utf8 = "UTF-8"
  }

  package let encoding: Encoding
  /// The text. Text that is not valid in `encoding`, such as a comment in Latin-1 or GBK, is not valid UTF-8 here
  /// either: only the reader knows whether it stands in a place that matters.
  package let utf8: [UInt8]

  /// Decodes a file. Without a byte order mark, its first character must be ASCII for UTF-16 or UTF-32 to be
  /// recognised.
  package init(_ bytes: [UInt8]) {
    encoding = Encoding.allCases.first { $0.begins(bytes) } ?? .utf8
    utf8 = Self.normalized(encoding.transcoded(bytes))
  }

  /// The text, with U+FFFD for what is not valid.
  package var text: String { String(decoding: utf8, as: UTF8.self) }

  /// The offset of the first byte that is not UTF-8, counted from the start of `bytes`; nil when all are.
  package static func firstInvalidOffset(in bytes: some Sequence<UInt8>) -> Int? {
    var parser: Unicode.UTF8.ForwardParser = .init()
    var iterator = bytes.makeIterator()
    var offset: Int = 0
    while true {
      switch parser.parseScalar(from: &iterator) {
      case .valid(let scalar): offset += scalar.count
      case .emptyInput: return nil
      case .error: return offset
      }
    }
  }

  /// Turns CR LF and CR into LF. Drops the Ctrl-Z that `copy` appends, and a byte order mark at the start of any line,
  /// since files get concatenated.
  private static func normalized(_ bytes: [UInt8]) -> [UInt8] {
    let (lineFeed, carriageReturn): (UInt8, UInt8) = (0x0a, 0x0d)
    let end: Int = bytes.last == 0x1a ? bytes.count - 1 : bytes.count
    var result: [UInt8] = []
    result.reserveCapacity(end)
    var index: Int = 0
    while index < end {
      let byte: UInt8 = bytes[index]
      if byte == 0xef, result.isEmpty || result.last == lineFeed, bytes[index...].starts(with: [0xef, 0xbb, 0xbf]) {
        index += 3
      } else if byte == carriageReturn {
        result.append(lineFeed)
        index += index + 1 < end && bytes[index + 1] == lineFeed ? 2 : 1
      } else {
        result.append(byte)
        index += 1
      }
    }
    return result
  }
}

extension DecodedText.Encoding {
  /// The bytes of one code unit.
  private var width: Int {
    switch self {
    case .utf8: 1
    case .utf16LittleEndian, .utf16BigEndian: 2
    case .utf32LittleEndian, .utf32BigEndian: 4
    }
  }

  private func unit(at offset: Int, in bytes: [UInt8]) -> UInt32 {
    let isBigEndian: Bool = self == .utf16BigEndian || self == .utf32BigEndian
    var value: UInt32 = 0
    for place in 0..<width { value = value << 8 | UInt32(bytes[offset + (isBigEndian ? place : width - 1 - place)]) }
    return value
  }

  /// Whether the bytes begin with a byte order mark or an ASCII character in this encoding, as in YAML 1.2, 5.2.
  fileprivate func begins(_ bytes: [UInt8]) -> Bool {
    guard bytes.count >= width else { return false }
    let first: UInt32 = unit(at: 0, in: bytes)
    return first == 0xfeff || (first >= 0x09 && first < 0x7f)
  }

  /// The bytes as UTF-8, with 0xFF, which UTF-8 never has, for each code unit that is not valid.
  fileprivate func transcoded(_ bytes: [UInt8]) -> [UInt8] {
    guard self != .utf8 else { return bytes }
    var result: [UInt8] = []
    var offset: Int = 0
    while offset + width <= bytes.count {
      var value: UInt32 = unit(at: offset, in: bytes)
      offset += width
      if width == 2, value & 0xfc00 == 0xd800, offset + width <= bytes.count {
        let low: UInt32 = unit(at: offset, in: bytes)
        if low & 0xfc00 == 0xdc00 {
          value = 0x10000 + ((value & 0x3ff) << 10 | (low & 0x3ff))
          offset += width
        }
      }
      if let scalar = Unicode.Scalar(value) {
        UTF8.encode(scalar) { result.append($0) }
      } else {
        result.append(0xff)
      }
    }
    if offset < bytes.count { result.append(0xff) }
    return result
  }
}
