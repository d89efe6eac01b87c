// `batond.pid` in the runtime directory names the current guardian, for operators and scripts to signal. It is only
// advisory: the lock on the control socket keeps a second daemon out.

import Glibc
import System

package struct PIDFile: Sendable {
  private let path: String

  /// - Parameter directory: The runtime directory.
  package init(directory: String) {
    path = directory + "/batond.pid"
  }

  /// Writes this process's id; readers see the old file or the new one.
  package func write() throws(SystemError) {
    try WholeFile.replace(path, with: "\(getpid())\n".utf8, permissions: 0o644, isDurable: false)
  }

  /// Removes the file, if it names this process.
  package func remove() {
    if pid == getpid() { unlink(path) }
  }

  /// Nil when the file is missing or invalid.
  package var pid: pid_t? {
    guard let file = try? FileContent(path: path, limit: 16) else { return nil }
    return pid_t(String(decoding: file.bytes.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self))
  }
}
