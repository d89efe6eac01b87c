// Files that are always whole: readers see the old content or the new one, whenever this process or the host may die.

import CLinux
import Glibc

/// A small file that is written in one piece.
package enum WholeFile {
  /// Puts new content in the place of a file, or makes it.
  ///
  /// - Parameters:
  ///   - permissions: Those of the file, as in `0o600`.
  ///   - isDurable: Whether it is on the disk when this returns, name and all, and so outlives the host's power.
  package static func replace(
    _ path: String,
    with content: some Collection<UInt8>,
    permissions: mode_t,
    isDurable: Bool
  ) throws(SystemError) {
    let temporary = "\(path).new"
    // An existing file is left from a crash, or is a symlink attack. O_EXCL follows no link.
    unlink(temporary)
    let descriptor = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, permissions)
    guard descriptor >= 0 else { throw .last("write \(temporary)") }
    do throws(Errno) {
      defer { close(descriptor) }
      try write(content, to: descriptor)
      guard !isDurable || fsync(descriptor) == 0, rename(temporary, path) == 0 else { throw .current }
    } catch {
      unlink(temporary)
      throw SystemError("write \(path)", cause: error)
    }
    if isDurable { try keepName(of: path) }
  }

  /// Creates a file and syncs it to disk. An existing file is not touched.
  ///
  /// - Throws: EEXIST among others. Nothing is left behind then.
  package static func create(
    _ path: String,
    with content: some Collection<UInt8>,
    permissions: mode_t
  ) throws(SystemError) {
    let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, permissions)
    guard descriptor >= 0 else { throw .last("create \(path)") }
    defer { close(descriptor) }
    do throws(Errno) {
      try write(content, to: descriptor)
      guard fsync(descriptor) == 0 else { throw .current }
      do throws(SystemError) { try keepName(of: path) } catch { throw error.cause }
    } catch {
      // Half a file must not be left behind: it would be in the way of the next attempt.
      unlink(path)
      throw SystemError("write \(path)", cause: error)
    }
  }

  /// Writes all of something, however many calls that takes: a disk that is nearly full takes a part first, and says only
  /// then that it is full.
  package static func write(_ content: some Collection<UInt8>, to descriptor: Int32) throws(Errno) {
    var rest = Array(content)[...]
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
      if count >= 0 {
        rest = rest.dropFirst(count)
      } else if errno != EINTR {
        throw .current
      }
    }
  }

  /// Has the directory keep that the file is there (fsync(2), Notes).
  package static func keepName(of path: String) throws(SystemError) {
    let directory = path.lastIndex(of: "/").map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
    let descriptor = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { throw .last("open \(directory)") }
    defer { close(descriptor) }
    // Not every file system has directories to be synced.
    guard fsync(descriptor) == 0 || errno == EINVAL else { throw .last("sync \(directory)") }
  }
}
