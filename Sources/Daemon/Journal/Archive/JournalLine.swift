// Decoding a line costs a hundred times as much as a substring search, so a search looks at the text first. All releases
// write a record's keys in alphabetical order and without blanks, and a quote within a string has a backslash.

import Control
import Glibc

/// Text of the journal that is not decoded yet.
struct JournalLine {
  /// A text to search for, as a C string.
  struct Word {
    fileprivate let bytes: [CChar]

    init(_ text: String) { bytes = Array(text.utf8CString) }
  }

  /// With a zero at the end, for strstr(3).
  private let bytes: [UInt8]

  init(_ text: UnsafeRawBufferPointer) {
    bytes = [UInt8](unsafeUninitializedCapacity: text.count + 1) { buffer, count in
      UnsafeMutableRawBufferPointer(buffer).copyMemory(from: text)
      buffer[text.count] = 0
      count = text.count + 1
    }
  }

  static func all(in block: UnsafeRawBufferPointer) -> [JournalLine] {
    var lines: [JournalLine] = []
    var rest: UnsafeRawBufferPointer = block
    while let start = rest.baseAddress, !rest.isEmpty {
      let length: Int = memchr(start, 0x0a, rest.count).map { UnsafeRawPointer($0) - start } ?? rest.count
      if length > 0 { lines.append(JournalLine(UnsafeRawBufferPointer(start: start, count: length))) }
      rest = UnsafeRawBufferPointer(rebasing: rest[min(length + 1, rest.count)...])
    }
    return lines
  }

  /// Nil if the line does not parse.
  var record: EventRecord? { try? EventRecord(line: Array(bytes.dropLast())) }

  /// A power cut may have left zero bytes, behind which no word is found.
  var hasZeros: Bool { strlen(bytes) < bytes.count - 1 }

  func contains(_ word: Word) -> Bool { strstr(bytes, word.bytes) != nil }

  /// The text between the first `start` and the next `end`.
  func text(after start: Word, before end: Word) -> String? {
    bytes.withUnsafeBufferPointer { (buffer: UnsafeBufferPointer<UInt8>) -> String? in
      guard let base = buffer.baseAddress, let found = strstr(base, start.bytes) else { return nil }
      let first: UnsafeMutablePointer<CChar> = found + (start.bytes.count - 1)
      guard let last = strstr(first, end.bytes) else { return nil }
      return String(decoding: UnsafeRawBufferPointer(start: first, count: last - first), as: UTF8.self)
    }
  }

  // MARK: Parts

  private static let quote = Word("\"")
  private static let timeKey: [UInt8] = Array(",\"time\":\"".utf8)
  private static let groupKey = Word("},\"group\":")
  private static let messageKey = Word(",\"message\":")
  private static let marks: [Word] = EventRecord.marksOfSort.map { Word($0) }

  /// The time as `Timestamp` writes it, so that the order of the texts is that of the times; nil for any other form.
  var time: String? {
    // It has 24 characters, and only a quote, a brace and the zero follow it.
    let time: ArraySlice<UInt8> = bytes.dropLast(3).suffix(24)
    let isUsual: Bool = bytes[..<time.startIndex].suffix(Self.timeKey.count).elementsEqual(Self.timeKey)
    return isUsual ? String(decoding: time, as: UTF8.self) : nil
  }

  /// Equal for records with the same groups, kind and level, and the same texts after `EventRecord.marksOfSort`.
  var sort: String? {
    guard var sort = text(after: Self.groupKey, before: Self.messageKey) else { return nil }
    for mark in Self.marks {
      sort += "\""
      if let value = text(after: mark, before: Self.quote) { sort += value }
    }
    return sort
  }
}
