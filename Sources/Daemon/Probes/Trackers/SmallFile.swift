// Files of one line: a number in a pid file, a weight, the name of a process.

import Glibc
import System

enum SmallFile {
  /// The maximum number of bytes read. The rest of a longer file is ignored.
  private static let limit = 64

  /// Returns the file's text with surrounding whitespace trimmed and each byte that is not printable ASCII replaced by
  /// `?`, or nil if the file does not exist.
  ///
  /// - Throws: EINVAL if the path is not a regular file.
  static func read(_ path: String) throws(Errno) -> String? {
    let number: Int32
    do throws(Errno) {
      number = try openFile(path, O_RDONLY | O_NONBLOCK | O_NOCTTY)
    } catch {
      if error.code == ENOENT || error.code == ENOTDIR { return nil }
      throw error
    }
    let file = OwnedDescriptor(owning: number)
    var status = stat()
    guard fstat(file.number, &status) == 0 else { throw .current }
    guard status.st_mode & S_IFMT == S_IFREG else { throw Errno(code: EINVAL, detail: "not a regular file") }
    var bytes = [UInt8](repeating: 0, count: limit)
    let count = Glibc.read(file.number, &bytes, limit)
    guard count >= 0 else { throw .current }
    let isBlank = { (byte: UInt8) in byte == 0x20 || byte == 0x0a || byte == 0x0d || byte == 0x09 }
    var text = bytes[..<count].drop(while: isBlank)
    while let last = text.last, isBlank(last) { text.removeLast() }
    return String(decoding: text.map { (0x20..<0x7f).contains($0) ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
  }
}
