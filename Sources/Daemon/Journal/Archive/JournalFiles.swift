// The files of the journal. Each has one record on a line, is called by the time at which it begins, and is followed by
// another one when it is large or old. Whatever the disk does, each line in them is whole.

import Control
import Glibc
import System

/// The files in a directory, of which the last one is written.
struct JournalFiles {
  let directory: String
  /// How large a file gets, in bytes, and for how long it is written.
  var largest = 1 << 20
  var longest: Duration = .seconds(30 * 86_400)
  /// How many files are kept, and for how long.
  var most = 16
  var oldest: Duration = .seconds(400 * 86_400)

  private struct File {
    let descriptor: Int32
    /// In milliseconds since 1970. A clock that was set back does not change the order.
    let began: Int64
    var size: Int
  }

  private var current: File?

  init(directory: String) { self.directory = directory }

  private static let suffix = ".jsonl"

  private func path(_ began: Int64) -> String { "\(directory)/\(began)\(Self.suffix)" }

  /// When each file begins, oldest first.
  private var beginnings: [Int64] {
    Directories.names(in: directory)
      .compactMap { $0.hasSuffix(Self.suffix) ? Int64($0.dropLast(Self.suffix.count)) : nil }
      .sorted()
  }

  // MARK: Writing

  /// Adds a line, newline included.
  mutating func append(_ line: [UInt8], at now: Timestamp) throws(SystemError) {
    var file = try file(for: line.count, at: now)
    do throws(Errno) { try WholeFile.write(line, to: file.descriptor) } catch {
      // A disk that got full has taken a part.
      _ = ftruncate(file.descriptor, off_t(file.size))
      throw SystemError("write \(path(file.began))", cause: error)
    }
    file.size += line.count
    current = file
  }

  /// Has what was written on the disk.
  func sync() { if let current { fdatasync(current.descriptor) } }

  mutating func close() {
    if let current { Glibc.close(current.descriptor) }
    current = nil
  }

  /// The file to append `count` bytes to: the current one unless deleted, an earlier agent's last, or a new one.
  private mutating func file(for count: Int, at now: Timestamp) throws(SystemError) -> File {
    if let current, Self.isDeleted(current.descriptor) { close() }
    if current == nil {
      try Directories.make(directory, mode: 0o700)
      if let last = beginnings.last { current = try open(last) }
    }
    let age = now.milliseconds - (current?.began ?? 0)
    if let current, current.size + count <= largest, Duration.milliseconds(age) < longest { return current }
    let former = current?.began ?? 0
    close()
    let new = try open(max(now.milliseconds, former + 1))
    current = new
    prune(at: now)
    return new
  }

  private static func isDeleted(_ descriptor: Int32) -> Bool {
    var information = stat()
    return fstat(descriptor, &information) != 0 || information.st_nlink == 0
  }

  /// Opens a file, or makes it, and cuts off a last line that a power cut has torn.
  private func open(_ began: Int64) throws(SystemError) -> File {
    let path = path(began)
    let descriptor = Glibc.open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0o600)
    guard descriptor >= 0 else { throw .last("open \(path)") }
    let content = (try? FileContent(ownPath: path, limit: largest * 2))?.bytes ?? []
    let size = (content.lastIndex(of: UInt8(ascii: "\n")) ?? -1) + 1
    guard size == content.count || ftruncate(descriptor, off_t(size)) == 0 else {
      defer { Glibc.close(descriptor) }
      throw .last("repair \(path)")
    }
    return File(descriptor: descriptor, began: began, size: size)
  }

  /// Deletes files that are too many, or whose last record is too old.
  private func prune(at now: Timestamp) {
    let all = beginnings
    for (began, end) in zip(all, all.dropFirst())
    where began < all[max(all.count - most, 0)] || Duration.milliseconds(now.milliseconds - end) > oldest {
      unlink(path(began))
    }
  }

  // MARK: Reading

  /// The files, oldest first.
  var paths: [String] { beginnings.map(path) }

  /// How much of a file is in memory at once, unless a line is longer.
  private static let block: Int = 32 << 10

  /// Hands over a file in blocks of whole lines, the last block first, until that is enough.
  func readBackwards(_ path: String, _ take: (ArraySlice<UInt8>) -> Bool) {
    let descriptor: Int32 = Glibc.open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
    guard descriptor >= 0 else { return }
    defer { Glibc.close(descriptor) }
    var (end, size): (Int, Int) = (Int(lseek(descriptor, 0, SEEK_END)), Self.block)
    while end > 0, size <= max(largest * 2, Self.block) {
      let start: Int = max(end - size, 0)
      var bytes = [UInt8](repeating: 0, count: end - start)
      guard pread(descriptor, &bytes, end - start, off_t(start)) == end - start else { return }
      // The text before the first newline is the end of a line that begins in the block before.
      guard let first = start == 0 ? 0 : bytes.firstIndex(of: UInt8(ascii: "\n")) else {
        size *= 2
        continue
      }
      guard take(bytes[first...]) else { return }
      (end, size) = (start + first, Self.block)
    }
  }
}
