// Reads a regular file of limited size. Metadata comes from the open descriptor, so the file cannot be swapped between
// the check and the read.

import CLinux
import Glibc

/// A file as it was at one moment.
package struct FileContent {
  package let bytes: [UInt8]
  /// The permission bits, as in `0o600`.
  package let permissions: mode_t
  package let group: gid_t

  /// Reads a file.
  ///
  /// - Throws: What went wrong, without the path, which the message's reader already has in front of it.
  package init(path: String, limit: Int) throws(FileError) {
    // O_NONBLOCK: a FIFO without a writer must not block the reader.
    try self.init(limit: limit) { () throws(Errno) in try openFile(path, O_RDONLY | O_NONBLOCK | O_NOCTTY) }
  }

  /// Reads a file of this process's own. It does not ask the helper, and writes no access time, which could hang.
  package init(ownPath path: String, limit: Int) throws(FileError) {
    try self.init(limit: limit) { () throws(Errno) -> Int32 in
      let descriptor: Int32 = Glibc.open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
      guard descriptor >= 0 else { throw Errno.current }
      keep_access_time(descriptor)
      return descriptor
    }
  }

  /// Reads the file that `open` returns, and closes it.
  package init(limit: Int, open: () throws(Errno) -> Int32) throws(FileError) {
    let descriptor: Int32
    do throws(Errno) { descriptor = try open() } catch { throw FileError("cannot open it", error) }
    defer { close(descriptor) }
    var information = stat()
    guard fstat(descriptor, &information) == 0 else { throw FileError("cannot stat it", .current) }
    switch information.st_mode & S_IFMT {
    case S_IFREG: break
    case S_IFDIR: throw FileError("cannot read it", Errno(code: EISDIR))
    default: throw FileError(message: "is not a regular file")
    }
    (permissions, group) = (information.st_mode & 0o7777, information.st_gid)
    bytes = try Self.read(descriptor, limit: limit)
  }

  private static func read(_ descriptor: Int32, limit: Int) throws(FileError) -> [UInt8] {
    var bytes: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 16 << 10)
    while true {
      let count = Glibc.read(descriptor, &chunk, chunk.count)
      if count == 0 { return bytes }
      if count < 0 {
        if errno == EINTR { continue }
        throw FileError("cannot read it", .current)
      }
      bytes += chunk[..<count]
      guard bytes.count <= limit else {
        let size: String = limit >= 1 << 20 ? "\(limit >> 20) MiB" : "\(limit >> 10) KiB"
        throw FileError(
          message: "larger than \(size), which it never needs to be",
          suggestion: "is it the right file?"
        )
      }
    }
  }
}

/// Why a file could not be read; the path is in front of the message's reader already.
package struct FileError: Error {
  /// What the system said; nil when the file itself is not what it should be.
  package var cause: Errno?
  package var code: Int32? { cause?.code }
  package let message: String
  package var suggestion: String?

  init(message: String, suggestion: String? = nil) {
    self.message = message
    self.suggestion = suggestion
  }

  init(_ operation: String, _ cause: Errno) {
    self.cause = cause
    message = "\(operation): \(cause)"
    suggestion =
      switch cause.code {
      case ENOENT: "is the path right?"
      case EACCES where !cause.isRefusedSymlink: "try it as root"
      case EISDIR: "name the file in it"
      default: nil
      }
  }
}
